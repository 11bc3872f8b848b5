namespace Coordination.Server.Memory;

/// <summary>Divides the heap, in bytes. <see cref="MemoryShares"/> divides the part of the clients further.</summary>
/// <remarks>By default the tree gets 75 % of the heap, its reserve 2.3 %, the clients 15 %, and the writes in flight 5 %.</remarks>
/// <param name="Heap">The memory that the runtime may use.</param>
internal sealed record MemoryLimits(long Heap)
{
    private const long Megabyte = 1 << 20;

    private readonly long? _soft;
    private readonly long? _hard;

    /// <summary>The limits for the heap of this process, without options.</summary>
    public static MemoryLimits Default => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Whether the silo runs in the process of an application. The heap there is mostly the application's, and a forced
    /// collection would pause it.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>The use of the tree from which on the silo rejects writes that make it grow.</summary>
    public long Hard
    {
        get => _hard ?? PercentOfHeap(IsEmbedded ? 50 : 75);
        init => _hard = value;
    }

    /// <summary>The use of the tree from which on the silo logs a warning.</summary>
    public long Soft
    {
        get => _soft ?? Math.Min(PercentOfHeap(IsEmbedded ? 40 : 65), Hard);
        init => _soft = value;
    }

    /// <summary>What counts as the use of an empty tree. It is less than any silo's process needs.</summary>
    public long Base => IsEmbedded ? 0 : 64 * Megabyte;

    /// <summary>By how much the measured memory of the process may exceed the use of the tree, without any effect. Pools keep the
    /// buffers of past traffic, and a collection cannot tell them from the tree.</summary>
    public long Slack => Math.Max(128 * Megabyte, Hard / 16);

    /// <summary>The room above the hard limit for the znodes of locks and of membership.</summary>
    public long Reserve => Math.Max(8 * Megabyte, Hard / 32);

    /// <summary>The operator's limit for the memory of clients; null for none.</summary>
    public long? FixedClients { get; init; }

    /// <summary>What clients may hold even beside a full tree.</summary>
    public long MinClients => FixedClients ?? Math.Max(8 * Megabyte, PercentOfHeap(15));

    /// <summary>The room for requests that wait for the log, at a silo or at the log grain.</summary>
    public long Log => Math.Clamp(PercentOfHeap(5), 8 * Megabyte, 128 * Megabyte);

    /// <summary>The large blocks with which the sockets of clients receive and send.</summary>
    public long Sockets => Math.Min(Heap / 128, 6 * Megabyte);

    /// <summary>The most that the limits above together admit to the heap. <see cref="Base"/> is outside it.</summary>
    public long Total => Hard - Base + Reserve + MinClients + Log + Sockets;

    /// <summary>The room of all backups: half of what the other limits leave. The other half is for the silo's own work.</summary>
    /// <remarks>A slow backup keeps its memory for an hour, so it cannot borrow from the tree or from the clients.</remarks>
    public long Backups => Math.Max(8 * Megabyte, (Heap - Total) / 2);

    /// <summary>Returns what clients may hold: their own part, and half of what the tree leaves unused. The other half lets the
    /// tree grow without taking memory back from clients at once.</summary>
    public long ClientsBeside(long treeUse) => FixedClients is not null || IsEmbedded
        ? MinClients
        : MinClients + (Math.Max(0, Math.Min(Hard, PercentOfHeap(75)) - treeUse) / 2);

    /// <summary>Returns the use below which a limit that was exceeded no longer applies.</summary>
    /// <remarks>It is well below the limit, so that a varying load does not alternate between accepted and rejected writes. A
    /// background collection also counts what became garbage while it ran, a tenth of the heap with large writes. But it is above
    /// <see cref="Base"/>, because deletions could otherwise never end the rejections under a small limit.</remarks>
    public long ThresholdAfter(long limit) => limit - Math.Clamp((limit - Base) / 2, 0, limit / 8);

    private long PercentOfHeap(int percent) => Heap / Megabyte * percent / 100 * Megabyte;
}
