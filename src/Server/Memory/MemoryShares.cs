namespace Coordination.Server.Memory;

/// <summary>Divides the limit of the <see cref="MemoryBudget"/>, in bytes. <see cref="MemoryLimits"/> derives that limit.</summary>
/// <remarks>The shares are ceilings, and overlap: together they exceed the limit, since no load uses all of them at once.</remarks>
internal readonly record struct MemoryShares(long Limit)
{
    // Thresholds for the total use, in rising order.

    /// <summary>Above this use, the updates of a client that lags are no longer kept.</summary>
    public long RoomForLag => Limit / 2;

    /// <summary>Above this use, the largest holders are slowed down, and no reservation is granted before its turn.</summary>
    public long Pressure => Limit / 3 * 2;

    /// <summary>Up to this use, an application that holds no room gets its first reservation without waiting.</summary>
    public long FirstReservations => Limit / 4 * 3;

    /// <summary>The use down to which memory is freed, so that the next change does not exceed the limit again.</summary>
    public long Target => Limit / 8 * 7;

    // What clients hold.

    /// <summary>Requests and responses on their way.</summary>
    public long Transit => Limit / 4;

    /// <summary>The lasting memory of the clients that are not slowed down.</summary>
    public long Unthrottled => Limit / 2;

    /// <summary>The growth of lasting memory after which the largest holders are chosen again.</summary>
    public long MarkingStep => Limit / 32;

    /// <summary>If connections hold no more than this, they are not the cause of a shortage, and stay open.</summary>
    public long Harmless => Limit / 8;

    /// <summary>The data that all znode grains hold. It is the tree's own until a znode changes.</summary>
    public long HeldData => Limit / 16;

    // What no disconnection frees.

    /// <summary>The lists of children that are kept for their next page.</summary>
    public long ChildLists => Limit / 4;

    /// <summary>The rows that wait for one observer of a grain.</summary>
    public long ObserverBacklog => Limit / 4;

    /// <summary>The waiting calls of one application's session grains.</summary>
    public long SessionCalls => Limit / 4;

    /// <summary>The subscriptions of all grains. They alone cause no pressure.</summary>
    public long Subscriptions => Pressure;

    // Readers of the log. See LogReadRoom.

    public long LogReads => Limit / 4;

    /// <summary>Replaces <see cref="LogReads"/> for an application that holds little.</summary>
    public long SmallLogReads => Limit / 8 * 3;

    /// <summary>What a read that has begun gets in addition.</summary>
    public long LogReadHeadroom => Limit / 16;

    /// <summary>The most that the readers hold beside an overdraft, and the most that counts as their use.</summary>
    public long MaxLogReads => Limit / 2;

    /// <summary>What the readers could do without.</summary>
    public long OptionalLogReads => Limit / 8;
}
