namespace Coordination.Storage;

/// <summary>What a silo needs to send its requests to the only silo that validates writes.</summary>
internal interface IRequestLink
{
    /// <summary>A silo forwards no further request while this many bytes are sent and undecided.</summary>
    const int MaxUndecidedBytes = 4 << 20;

    /// <summary>Sends requests to the writer of a term, without waiting. They may get lost.</summary>
    void Forward(long term, byte[] requests);
}

/// <summary>What the silo that validates all writes needs to append their rows.</summary>
internal interface IAppendLink
{
    /// <summary>Appends a row without waiting. The row is committed later or never. Its body must not change afterwards.</summary>
    /// <returns>False if the log does not end with <paramref name="previous"/>, or accepts no row now.</returns>
    bool TryAppend(LogRow row, LogTail previous);
}

/// <summary>Connects a silo of an ensemble to the leader. It has both halves, because an election can make any server the leader.
/// </summary>
/// <remarks>One thread calls it. No call waits for another server or for a flush.</remarks>
internal interface ILeaderLink : IRequestLink, IAppendLink
{
    /// <summary>How long callers wait while no request of the silo is decided. An election takes a fraction of it.</summary>
    TimeSpan RequestTimeout { get; }

    /// <summary>Declares that this silo runs, so that its server can stay the leader.</summary>
    /// <param name="wake">Called when <see cref="Poll"/> has something new. It must not block.</param>
    void Attach(Action wake);

    /// <summary>Declares that this silo has ended. If its server leads, it hands over to another.</summary>
    void Detach();

    /// <summary>Takes what has happened since the last call.</summary>
    /// <param name="applied">The last row that the silo has applied.</param>
    /// <exception cref="LogHistoryChangedException">A checkpoint of the leader has replaced the next rows.</exception>
    /// <exception cref="LogCorruptException">The server has left its ensemble.</exception>
    PollResult Poll(LogTail applied);

    /// <summary>For the leader: the number of each silo's first request that no row of this term decides.</summary>
    Dictionary<Guid, long> ReadNextNumbers();

    /// <summary>For the leader: whether a row that is not full should be appended now. If not, the silo is woken when it
    /// should.</summary>
    bool IsRowDue();
}

/// <param name="Committed">The next committed rows.</param>
/// <param name="Route">The current way to the leader; null if there is none.</param>
/// <param name="Leading">Null unless this server is the leader.</param>
/// <param name="IsInTransit">Whether rows or requests are on a slow way from or to this server.</param>
internal readonly record struct PollResult(LogRange Committed, LeaderRoute? Route, LeaderNews? Leading, bool IsInTransit = false)
{
    /// <summary>How many times slower the timeouts and repetitions of requests run during a transit. A request then probably waits
    /// behind other bytes, and a copy would only add to them. They do not stop, because the request can also be lost while a link
    /// is never idle.</summary>
    public const int TransitSlowdown = 12;
}

/// <summary>A way to the leader. After a change, messages on the earlier one may be lost.</summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Connection">Changes with each new connection to the leader.</param>
internal readonly record struct LeaderRoute(long Term, long Connection);

/// <param name="Term">The term in which this server leads.</param>
/// <param name="Tail">The last row of its log, which may not be committed.</param>
/// <param name="Forwarded">The messages of <see cref="IRequestLink.Forward"/> for this term, in the order of arrival.</param>
internal readonly record struct LeaderNews(long Term, LogTail Tail, IReadOnlyList<byte[]> Forwarded);
