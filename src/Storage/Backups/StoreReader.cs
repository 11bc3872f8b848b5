using Coordination.Storage.Postgres;

namespace Coordination.Storage.Backups;

/// <summary>Reads the data of a service without changing it. Silos may be using it.</summary>
internal sealed class StoreReader : IAsyncDisposable
{
    private readonly Func<ICheckpointSource> _openCheckpoint;
    private readonly List<IAsyncDisposable> _opened = [];
    private IDisposable? _folders;

    private StoreReader(ILogSource log, Func<ICheckpointSource> openCheckpoint)
    {
        Log = log;
        _openCheckpoint = openCheckpoint;
    }

    public ILogSource Log { get; }

    /// <summary>Opens the checkpoint. The log can be read without it.</summary>
    public ICheckpointSource OpenCheckpoint() => _openCheckpoint();

    /// <summary>Reads open data folders, and closes them at its end.</summary>
    public static StoreReader Of<T>(T folders, ICheckpointSource checkpoint)
        where T : ILogSource, IDisposable => new(folders, () => checkpoint) { _folders = folders };

    /// <summary>Opens the tables of a cluster.</summary>
    /// <exception cref="DatabaseException">The database cannot be used, or has no such cluster.</exception>
    public static async Task<StoreReader> OpenDatabaseAsync(
        string connectionString, string cluster, CancellationToken cancellationToken)
    {
        var connections = await PostgresConnections.ToAsync(
            connectionString, SchemaName.Of(cluster), cancellationToken, onlyReads: true);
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
        _folders?.Dispose();
        foreach (var opened in _opened)
            await opened.DisposeAsync();
    }
}
