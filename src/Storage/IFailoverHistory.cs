namespace Coordination.Storage;

/// <summary>The failovers of a database, each of which may have lost the end of the log.</summary>
internal interface IFailoverHistory
{
    /// <summary>Reads the gap of each failover. It is committed together with the row that ends the gap.</summary>
    /// <exception cref="LogUnavailableException">The database cannot be reached; a retry may succeed.</exception>
    ValueTask<IReadOnlyList<FailoverGap>> ReadGapsAsync(CancellationToken cancellationToken);
}

/// <summary>The zxids that the log has skipped after a failover. Only the old primary can have issued them.</summary>
/// <param name="LastKept">The last zxid that the new primary had.</param>
/// <param name="Next">The zxid with which the log continues.</param>
internal readonly record struct FailoverGap(long LastKept, long Next)
{
    /// <summary>How many epochs a failover skips. The lost rows have far fewer, because only the start of a silo or a term begins
    /// one. The clock, which chooses the epoch after a restore, would raise the zxids above 2^53, where doubles round them. This
    /// number leaves room for about 2,000 failovers.</summary>
    public const int SkippedEpochs = 1000;

    public bool Contains(long zxid) => zxid > LastKept && zxid < Next;
}
