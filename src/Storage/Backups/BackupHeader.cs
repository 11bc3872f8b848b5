using Coordination.Engine.Checkpoint;

namespace Coordination.Storage.Backups;

/// <summary>The beginning of a backup.</summary>
/// <param name="State">The last entry of the log that the backup contains. The position is 0 if there was no log.</param>
/// <param name="Time">A time after the last write that the backup contains.</param>
/// <param name="Origin">How the znodes were read.</param>
internal sealed record BackupHeader(CheckpointState State, DateTimeOffset Time, BackupOrigin Origin)
{
    /// <summary>The zxids that the database has skipped. They show which other files are of a history that it has lost.</summary>
    public IReadOnlyList<FailoverGap> Failovers { get; init; } = [];

    public LogTail Tail => new(State.Position, State.Zxid, State.Checksum);
}

/// <summary>How the znodes of a backup were read. The numbers are part of the format.</summary>
internal enum BackupOrigin
{
    /// <summary>From the data of a silo, all as of one zxid.</summary>
    Store = 1,

    /// <summary>By a client, one after the other.</summary>
    Client = 2,
}

/// <summary>A session in a backup, for an export to ZooKeeper. A restore ignores it.</summary>
/// <param name="Id">The id.</param>
/// <param name="TimeoutMilliseconds">The timeout.</param>
/// <param name="HasZooKeeperPassword">Whether ZooKeeper would accept its password, which the backup does not contain.</param>
internal readonly record struct BackupSession(long Id, int TimeoutMilliseconds, bool HasZooKeeperPassword);

/// <summary>What a backup contains in total.</summary>
/// <param name="Znodes">The number of znodes.</param>
/// <param name="DataBytes">The length of their data.</param>
/// <param name="Counters">The number of named counters.</param>
internal readonly record struct BackupCounts(long Znodes, long DataBytes, long Counters);

/// <summary>A backup cannot be read. The message is for the operator, and names the position.</summary>
internal sealed class InvalidBackupException(string message, Exception? innerException = null) : IOException(message, innerException);
