namespace Coordination.Storage;

/// <summary>The restarts, failovers and restores of a database, each of which may have lost the end of the log.</summary>
internal interface IFailoverHistory
{
    /// <summary>Reads the gap of each. It is committed together with the row that ends the gap.</summary>
    /// <exception cref="LogUnavailableException">The database cannot be reached; a retry may succeed.</exception>
    ValueTask<IReadOnlyList<FailoverGap>> ReadGapsAsync(CancellationToken cancellationToken);
}

/// <summary>The zxids of an <see cref="EpochSkip"/>. Only a history that was lost can have issued them.</summary>
/// <param name="LastKept">The last zxid that the database had.</param>
/// <param name="Next">The zxid with which the log continues.</param>
internal readonly record struct FailoverGap(long LastKept, long Next)
{
    public bool Contains(long zxid) => zxid > LastKept && zxid < Next;
}
