using Coordination.Storage.Disks;
using Coordination.Storage.Folders;

namespace Coordination.Storage;

/// <summary>The durable state of a silo: its log and the checkpoint of the log. It is a <see cref="DataFolder"/>,
/// a PostgreSQL database that several silos share, or the folder of an ensemble's member.</summary>
/// <remarks>This project stores rows. The encoding of their content belongs to the engine.</remarks>
internal interface IDataStore : IAsyncDisposable
{
    /// <summary>The length of <see cref="TicketKey"/> in bytes.</summary>
    const int TicketKeyLength = 32;

    /// <summary>The location of the data, for the operator.</summary>
    string Description { get; }

    ILog Log { get; }

    ICheckpoint Checkpoint { get; }

    ILogNotices Notices { get; }

    /// <summary>The secret with which silos sign session tickets. All silos of a cluster have the same, and it survives restarts.
    /// It must never be logged or sent to clients.</summary>
    ReadOnlyMemory<byte> TicketKey { get; }

    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    ValueTask<StoreStatistics> MeasureAsync(CancellationToken cancellationToken);

    /// <summary>Lists the files that the next start needs; none for a database.</summary>
    IEnumerable<string> ListFiles() => [];

    /// <summary>Measures the disk of the data folder; null for a database, whose disk the silo cannot see.</summary>
    /// <exception cref="IOException">The disk cannot be examined.</exception>
    DiskSpace? MeasureDisk() => null;
}

/// <param name="DataBytes">The size of all data in bytes.</param>
/// <param name="LogBytes">The size of the log in bytes; for a data folder, the size of all data.</param>
/// <param name="CheckpointTime">The time of the last update of the checkpoint; null if there was none.</param>
internal readonly record struct StoreStatistics(long DataBytes, long LogBytes, DateTimeOffset? CheckpointTime);
