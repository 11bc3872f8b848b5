using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Backups;

/// <summary>Reads the data of a service without changing it. Silos may be using it.</summary>
internal sealed class StoreReader : IAsyncDisposable
{
    private readonly Func<ICheckpointSource> _openCheckpoint;
    private readonly List<IAsyncDisposable> _opened = [];

    private StoreReader(ILogSource log, Func<ICheckpointSource> openCheckpoint)
    {
        Log = log;
        _openCheckpoint = openCheckpoint;
    }

    public ILogSource Log { get; }

    /// <summary>Whether the data is that of one server of an ensemble. <see cref="Log"/> then ends at the last commit that this
    /// server has stored, and the ensemble may have acknowledged later writes.</summary>
    public bool IsMember => Log is ReadOnlyLog { Commit: not null };

    /// <summary>Opens the checkpoint. The log can be read without it.</summary>
    /// <exception cref="DataFolderException">The file cannot be used.</exception>
    public ICheckpointSource OpenCheckpoint() => _openCheckpoint();

    /// <summary>Opens a data folder.</summary>
    /// <exception cref="DataFolderException">The folder has no log, or its log cannot be used.</exception>
    /// <exception cref="LogCorruptException">The log is truncated.</exception>
    public static StoreReader OpenFolder(string path)
    {
        string log = Path.Combine(path, LogFile.Name);
        if (!File.Exists(log))
            throw new DataFolderException($"{path} is not the data folder of a silo: it contains no {LogFile.Name}");
        var file = new ReadOnlyLog(log);
        var reader = new StoreReader(file, () => new ReadOnlyCheckpoint(Path.Combine(path, CheckpointFile.Name), file.Incarnation));
        reader._opened.Add(file);
        return reader;
    }

    /// <summary>Opens the tables of a cluster.</summary>
    /// <exception cref="DatabaseException">The database cannot be used, or has no such cluster.</exception>
    public static async Task<StoreReader> OpenDatabaseAsync(
        string connectionString, string cluster, CancellationToken cancellationToken)
    {
        var connections = PostgresConnections.To(connectionString, SchemaName.Of(cluster));
        if (!await PostgresDatabase.ExistsAsync(connectionString, SchemaName.Of(cluster), cancellationToken))
        {
            await connections.DisposeAsync();
            throw new DatabaseException($"{connections.Description} has no data of a coordination service");
        }
        var log = new PostgresLog(connections, Guid.Empty, cluster);
        return new StoreReader(log, () => new PostgresCheckpoint(connections)) { _opened = { log, connections } };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var opened in _opened)
            await opened.DisposeAsync();
    }

    /// <summary>Opens a file of which nothing changes, not even when it is closed: after a crash, only a silo may copy the WAL into
    /// it.</summary>
    private static SqliteDatabase Open(string path, SqliteFormat format)
    {
        format.CheckHeader(path);
        var database = SqliteDatabase.Open(path, SqliteAccess.Read, cacheKilobytes: 1024);
        try
        {
            database.KeepWalOnClose();
            format.Check(database);
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    private sealed class ReadOnlyLog : ILogSource, IAsyncDisposable
    {
        private readonly SqliteDatabase _database;
        private readonly LogReader _reader;

        public ReadOnlyLog(string path)
        {
            _database = Open(path, LogFile.Format);
            _reader = new LogReader(_database);
            Incarnation = _reader.ReadState().Incarnation;
        }

        public Guid Incarnation { get; }

        // The last rows of an ensemble's member may not be committed.
        public long? Commit => RaftTable.Read(_database) is { HasJoined: true } raft ? raft.Commit : null;

        public ValueTask<LogTail> ReadTailAsync(CancellationToken cancellationToken) =>
            ValueTask.FromResult(Commit is { } commit ? _reader.TryReadAt(commit) ?? default : _reader.ReadTail());

        public IAsyncEnumerable<LogRow> ReadAsync(LogTail after, CancellationToken cancellationToken) =>
            _reader.Read(after, Commit ?? long.MaxValue, cancellationToken).ToAsyncEnumerable();

        public ValueTask DisposeAsync()
        {
            _reader.Dispose();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class ReadOnlyCheckpoint(string path, Guid incarnation) : ICheckpointSource
    {
        public ValueTask<CheckpointState> ReadStateAsync(CancellationToken cancellationToken)
        {
            using var reader = OpenReader();
            return ValueTask.FromResult(reader.ReadState().State);
        }

        public ValueTask<CheckpointState> LoadAsync(ICheckpointReceiver receiver, CancellationToken cancellationToken)
        {
            using var reader = OpenReader();
            return ValueTask.FromResult(reader.Load(receiver, cores: 1, cancellationToken));
        }

        private CheckpointReader OpenReader()
        {
            var database = Open(path, CheckpointFile.Format);
            var reader = new CheckpointReader(database);
            if (reader.ReadState().Incarnation == incarnation && SqliteFormat.VersionOf(database) == CheckpointFile.Format.Version)
                return reader;
            reader.Dispose();
            throw new DataFolderException(
                $"{path} belongs to a different log, or has the format of an earlier version, which a silo converts when it starts");
        }
    }
}
