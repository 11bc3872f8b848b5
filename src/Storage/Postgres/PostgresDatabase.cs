using System.Data.Common;
using Coordination.Engine.Checkpoint;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The log and the checkpoint of a cluster in a PostgreSQL database, which its silos share.</summary>
internal sealed class PostgresDatabase : IDataStore
{
    private const string SizeQuery =
        """
        SELECT
          (SELECT coalesce(sum(pg_total_relation_size(class.oid)), 0)::bigint
            FROM pg_class AS class JOIN pg_namespace AS namespace ON namespace.oid = class.relnamespace
            WHERE class.relkind = 'r' AND namespace.nspname = current_schema()),
          pg_total_relation_size('log'), advanced
        FROM checkpoint_state
        """;

    private readonly PostgresConnections _connections;
    private readonly PostgresLog _log;
    private readonly PostgresCheckpoint _checkpoint;
    private readonly PostgresNotices _notices;

    private PostgresDatabase(PostgresConnections connections, Guid incarnation, byte[] ticketKey, string cluster)
    {
        TicketKey = ticketKey;
        _connections = connections;
        _notices = new PostgresNotices(connections.Dedicated, connections.Confirmation, cluster);
        var silos = new PostgresSiloTable(connections.Silos);
        Silos = silos;
        PausedSessions = new PausedSessions(connections);
        _log = new PostgresLog(connections, incarnation, cluster) { Silos = silos };
        _checkpoint = new PostgresCheckpoint(connections);
    }

    public string Description => _connections.Description;

    /// <summary>Connections for Orleans' ADO.NET providers.</summary>
    public DbDataSource OrleansSource => _connections.Orleans;

    public ILog Log => _log;

    public ICheckpoint Checkpoint => _checkpoint;

    public ReadOnlyMemory<byte> TicketKey { get; }

    public ILogNotices Notices => _notices;

    public ICommitWait Commits => _notices.Commits;

    public ISiloTable Silos { get; }

    public PausedSessions PausedSessions { get; }

    /// <inheritdoc cref="OpenAsync(string, string, CheckpointState, IEnumerable{ZnodeChange}, bool, CancellationToken)"/>
    public static Task<PostgresDatabase> OpenAsync(
        string connectionString, string cluster, CheckpointState genesis, IEnumerable<ZnodeChange> znodes,
        CancellationToken cancellationToken) =>
        OpenAsync(connectionString, cluster, genesis, znodes, isAssumedDurable: false, cancellationToken);

    /// <summary>Opens the data of a cluster, or creates it if there is none.</summary>
    /// <param name="connectionString">The connection string for Npgsql.</param>
    /// <param name="cluster">The name of the cluster, which is also the name of its schema.</param>
    /// <param name="genesis">The state of a new checkpoint, which corresponds to an empty log.</param>
    /// <param name="znodes">The znodes of a new checkpoint, as <see cref="ZnodeChangeKind.Put"/>.</param>
    /// <param name="isAssumedDurable">Whether to accept a database that reports <c>fsync=off</c>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DatabaseException">The database cannot be used.</exception>
    /// <exception cref="LogCorruptException">The checkpoint does not match the log.</exception>
    public static async Task<PostgresDatabase> OpenAsync(
        string connectionString, string cluster, CheckpointState genesis, IEnumerable<ZnodeChange> znodes,
        bool isAssumedDurable, CancellationToken cancellationToken)
    {
        var database = await OpenUncheckedAsync(
            connectionString, cluster, genesis, znodes, SchemaLimits.ForSilo, cancellationToken, isAssumedDurable);
        try
        {
            var state = await database.Checkpoint.ReadStateAsync(cancellationToken);
            await using var connection = await database._connections.Pool.OpenConnectionAsync(cancellationToken);
            await LogQueries.CheckPrefixAsync(
                connection, new LogTail(state.Position, state.Zxid, state.Checksum), cancellationToken);
            await Task.Run(() => database._connections.Adoption.Run(connection), CancellationToken.None);
            return database;
        }
        catch (Exception failure) when (failure is NpgsqlException or LogUnavailableException)
        {
            await database.DisposeAsync();
            throw new DatabaseException($"{database.Description} cannot be used: {PostgresFailures.TextOf(failure)}", failure);
        }
        catch (LogHistoryChangedException failure)
        {
            await database.DisposeAsync();
            throw new LogCorruptException(
                $"{database.Description}: the checkpoint does not match the log: {failure.Message}", failure);
        }
    }

    /// <summary>Whether a cluster has a log in the database.</summary>
    /// <exception cref="DatabaseException">The database cannot be used.</exception>
    public static async Task<bool> ExistsAsync(string connectionString, string cluster, CancellationToken cancellationToken)
    {
        await using var connections = await PostgresConnections.ToAsync(
            connectionString, cluster, cancellationToken, onlyReads: true);
        try
        {
            await using var connection = await connections.Pool.OpenConnectionAsync(cancellationToken);
            await SchemaAccess.ExpectVisibleAsync(connection, cluster, cancellationToken);
            await using var command = new NpgsqlCommand("SELECT to_regclass($1) IS NOT NULL", connection);
            command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = $"{PostgresSchema.Quote(cluster)}.log" });
            return (bool)(await command.ExecuteScalarAsync(cancellationToken))!;
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            throw new DatabaseException($"{connections.Description} cannot be used: {PostgresFailures.TextOf(failure)}", failure);
        }
    }

    /// <summary>Opens the data without checking whether the checkpoint matches the log.</summary>
    internal static async Task<PostgresDatabase> OpenUncheckedAsync(
        string connectionString, string cluster, CheckpointState genesis, IEnumerable<ZnodeChange> znodes,
        SchemaLimits limits, CancellationToken cancellationToken, bool isAssumedDurable = false)
    {
        string schema = SchemaName.Of(cluster);
        var connections = await PostgresConnections.ToAsync(connectionString, schema, cancellationToken);
        try
        {
            await using var connection = await connections.Pool.OpenConnectionAsync(cancellationToken);
            await DatabaseCheck.RunAsync(connection, isAssumedDurable, cancellationToken);
            var incarnation = await PostgresSchema.PrepareAsync(
                connection, schema, new GenesisRows(genesis, [.. znodes]), limits, cancellationToken);
            await SchemaName.ClaimAsync(connection, cluster, cancellationToken);
            byte[] ticketKey = await ReadTicketKeyAsync(connection, cluster, cancellationToken);
            return new PostgresDatabase(connections, incarnation, ticketKey, cluster);
        }
        catch (Exception failure)
        {
            await connections.DisposeAsync();
            if (failure is NpgsqlException)
                throw new DatabaseException($"{connections.Description} cannot be used: {PostgresFailures.TextOf(failure)}", failure);
            throw;
        }
    }

    public ValueTask<StoreStatistics> MeasureAsync(CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        "cannot read the size of the data",
        async connection =>
        {
            await using var command = new NpgsqlCommand(SizeQuery, connection);
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            return await reader.ReadAsync(cancellationToken)
                ? new StoreStatistics(
                    reader.GetInt64(0), reader.GetInt64(1),
                    reader.IsDBNull(2) ? null : reader.GetFieldValue<DateTimeOffset>(2))
                : throw new LogCorruptException("the row of the table checkpoint_state is missing");
        },
        cancellationToken);

    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public ValueTask<DatabaseState> ExamineAsync(CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        "cannot read the settings and the state of the database",
        async connection =>
        {
            var state = await DatabaseState.ReadAsync(connection, cancellationToken);
            // This session would stay read-only after the default of the database is reset.
            if (state.IsReadOnly)
                _connections.Pool.Renew();
            return state;
        },
        cancellationToken);

    /// <inheritdoc cref="ServerAdoption.StoreTimeAsync"/>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public ValueTask<bool> StoreTimeAsync(CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        "cannot store the time", connection => ServerAdoption.StoreTimeAsync(connection, cancellationToken), cancellationToken);

    /// <inheritdoc cref="ServerAdoption.SkipAbove" path="/summary"/>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public async Task SkipAboveAsync(long applied, CancellationToken cancellationToken) => await _connections.Pool.RunAsync(
        "cannot skip the lost zxids",
        async connection =>
        {
            await Task.Run(() => ServerAdoption.SkipAbove(connection, applied), CancellationToken.None);
            return true;
        },
        cancellationToken);

    /// <inheritdoc cref="ColumnCompression.TryEnableAsync"/>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public ValueTask<bool> TryEnableCompressionAsync(CancellationToken cancellationToken) => _connections.Pool.RunAsync(
        "cannot enable compression",
        connection => ColumnCompression.TryEnableAsync(connection, cancellationToken),
        cancellationToken);

    /// <summary>Allocates a generation for a silo: at least <paramref name="min"/>, and above all earlier ones.</summary>
    /// <exception cref="LogUnavailableException">The database cannot be reached.</exception>
    public ValueTask<int> TakeSiloGenerationAsync(string cluster, int min, CancellationToken cancellationToken) =>
        _connections.Pool.RunAsync(
            "cannot access the Orleans membership table",
            async connection =>
            {
                await using var command = new NpgsqlCommand(OrleansMembershipStatements.TakeGeneration, connection);
                command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = cluster });
                command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = min });
                return (int)(await command.ExecuteScalarAsync(cancellationToken))!;
            },
            cancellationToken);

    public async ValueTask DisposeAsync()
    {
        _connections.StopLogins();
        await _notices.DisposeAsync();
        await _log.DisposeAsync();
        await _connections.DisposeAsync();
    }

    private static async Task<byte[]> ReadTicketKeyAsync(
        NpgsqlConnection connection, string cluster, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT key FROM ticket_key", connection);
        return await command.ExecuteScalarAsync(cancellationToken) as byte[]
            ?? throw new DatabaseException($"the row of the table ticket_key in the schema {cluster} is missing");
    }
}
