using Coordination.Storage.Margins;

namespace Coordination.Storage;

/// <summary>Reads a log, which other processes may use.</summary>
internal interface ILogSource
{
    /// <summary>Reads the tail. It includes all rows that were committed before the call, so that a linearizable read can wait for
    /// it.</summary>
    ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken);

    /// <summary>Reads the rows after a prefix, up to the tail at the time of the call, and verifies each. It keeps
    /// a bounded number of rows in memory.</summary>
    /// <param name="after">The last row that the caller has applied; only its position and checksum matter.</param>
    /// <param name="cancellationToken">Checked between two rows.</param>
    /// <exception cref="LogCorruptException">A row is missing or corrupt; the message names its position.</exception>
    /// <exception cref="LogHistoryChangedException">The prefix is not part of this log, or rows after it were trimmed. The caller
    /// must load the state again.</exception>
    /// <exception cref="LogUnavailableException">The database cannot be reached; a retry may succeed.</exception>
    IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken);
}

/// <summary>The durable, totally ordered log of a cluster. Its rows have dense positions and are appended by
/// compare-and-append.</summary>
/// <remarks>One instance serves one silo. Appends must come from one thread at a time; all other methods are thread-safe.</remarks>
internal interface ILog : ILogSource, IAsyncDisposable
{
    /// <summary>Identifies the history of the log. A log that is created again has another one.</summary>
    Guid Incarnation { get; }

    /// <summary>Whether other silos can append to the log.</summary>
    bool IsShared { get; }

    /// <summary>Whether this silo cannot reach the log although others may. A database that is down is so for all.</summary>
    bool IsCutOff => false;

    /// <summary>The lock for appends; the same object for the lifetime of the log.</summary>
    IAppendLock AppendLock => new NoAppendLock(this);

    /// <summary>The way to the single writer of the log; null if silos always append their own rows.</summary>
    ILeaderLink? LeaderLink => null;

    /// <summary>The failovers of the log's database; null for a log that has none.</summary>
    IFailoverHistory? Failovers => null;

    /// <summary>Keeps room on the disk of the log; null for a database.</summary>
    DiskMargin? Margin => null;

    /// <summary>Whether the log accepts rows: false after an append that failed with <see cref="LogUnavailableException"/>, until a
    /// write succeeds. Always true for a shared log, whose appends wait for the database.</summary>
    bool IsWritable => true;

    /// <summary>An append takes a further row only while its rows have fewer bytes than this. Later writes wait for the whole
    /// append, and the time of a flush hardly counts beside that of writing this much.</summary>
    int FullAppendLength => 4 << 20;

    /// <summary>Updates <see cref="IsWritable"/> with a write that adds no row.</summary>
    /// <exception cref="LogCorruptException">The content of the log is uncertain; the silo must stop.</exception>
    void CheckWritable()
    {
    }

    /// <summary>Like <see cref="ILogSource.ReadAsync"/>, but each body is valid only until the next row is read.</summary>
    IAsyncEnumerable<LogRow> ScanAsync(LogTail after, CancellationToken cancellationToken) => ReadAsync(after, cancellationToken);

    /// <summary>Reads the first position that was not trimmed.</summary>
    ValueTask<long> ReadFirstPositionAsync(CancellationToken cancellationToken);

    /// <summary>Reads the tail of the prefix that ends at a position.</summary>
    /// <param name="position">The position; 0 for the empty prefix.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Null if a row after the position was trimmed, or if the log ends before it.</returns>
    /// <exception cref="LogUnavailableException">The database cannot be reached; a retry may succeed.</exception>
    ValueTask<LogTail?> ReadTailAtAsync(long position, CancellationToken cancellationToken);

    /// <summary>Appends all rows with one flush, or none, if the tail of the log is still <paramref name="expected"/>. It cannot be
    /// cancelled, since the rows could be durable nevertheless.</summary>
    /// <param name="rows">Consecutive rows, the first from <see cref="LogTail.Next"/> of <paramref name="expected"/>.</param>
    /// <param name="expected">The expected tail.</param>
    /// <returns>True if the rows are committed and durable, also if an earlier call with the same rows has committed them. False
    /// if the tail is another, or if another silo has the append lock.</returns>
    /// <exception cref="LogUnavailableException">No row was appended, and a retry may succeed: the disk is full, or the
    /// database cannot be reached.</exception>
    /// <exception cref="LogOutcomeUnknownException">The rows may be committed. The caller must append the same rows
    /// again.</exception>
    /// <exception cref="LogCorruptException">The content of the log is uncertain; the silo must stop. The rows may be
    /// committed.</exception>
    /// <exception cref="LogHistoryChangedException">The last position was trimmed, so the outcome of an earlier call with the same
    /// rows cannot be determined. The caller must load the state again.</exception>
    /// <exception cref="ArgumentException">A row cannot follow its predecessor.</exception>
    ValueTask<bool> AppendAsync(IReadOnlyList<LogRow> rows, LogTail expected);

    /// <summary>Waits until the database has recently committed for this silo. A primary that was replaced by its synchronous
    /// standby still answers reads of the tail, but it cannot commit.</summary>
    /// <exception cref="LogUnavailableException">The commit has failed.</exception>
    ValueTask ConfirmPrimaryAsync() => ValueTask.CompletedTask;

    /// <summary>Commits a transaction that changes nothing, so that the caller can measure a shared database. It waits for no other
    /// silo. Only the thread that appends may call it, without the append lock.</summary>
    /// <exception cref="LogUnavailableException">The commit has failed.</exception>
    ValueTask ProbeCommitAsync() => ValueTask.CompletedTask;

    /// <summary>Finds the first position from which the bodies of all rows together have at most a number of bytes.</summary>
    /// <returns>The position of the last row if that row alone is larger; 1 for an empty log.</returns>
    ValueTask<long> FindFirstOfLastAsync(long bytes, CancellationToken cancellationToken);

    /// <summary>Deletes a bounded number of rows before <paramref name="firstKept"/>. It never deletes the last row. If the
    /// checkpoint is in the same database, it never deletes rows that the checkpoint does not contain.</summary>
    /// <returns>Whether there are more rows to delete.</returns>
    /// <exception cref="LogUnavailableException">Nothing was deleted, and a retry may succeed.</exception>
    /// <exception cref="LogCorruptException">The content of the log is uncertain; the silo must stop.</exception>
    ValueTask<bool> TrimAsync(long firstKept, CancellationToken cancellationToken);
}
