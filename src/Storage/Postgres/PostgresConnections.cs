using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The connections of one silo to its cluster's database.</summary>
internal sealed class PostgresConnections : IAsyncDisposable
{
    /// <summary>The most connections that a silo keeps: those of <see cref="Dedicated"/>, <see cref="Silos"/>, <see cref="Tail"/>,
    /// <see cref="Pool"/> and <see cref="Orleans"/>.</summary>
    public const int Max = 3 + 1 + 1 + PoolSize + PoolSize;

    /// <summary>The timeout of statements that take milliseconds if the server responds.</summary>
    public const int QuickSeconds = 3;

    // Less than the time of a heartbeat with the default lease, so that each heartbeat meets a new attempt.
    private const int HeartbeatLoginSeconds = 2;
    private const int AppendSeconds = 5;
    private const int PoolSize = 2;
    private const int MaxPrepared = 32;

    /// <summary>The lock timeout of quick statements.</summary>
    public static readonly TimeSpan MaxQuickLockWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _maxLockWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _maxPoolWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _maxQuickPoolWait = TimeSpan.FromSeconds(5);

    // Larger than a row of the log, so that a row needs one read.
    private const int BufferSize = 128 << 10;

    private readonly PostgresServers _servers;

    private PostgresConnections(PostgresServers servers, string? options, string cluster, bool onlyReads)
    {
        _servers = servers;
        var settings = new SessionSettings(cluster, options, _maxLockWait) { OnlyReads = onlyReads };
        var quickSettings = new SessionSettings(cluster, options, MaxQuickLockWait) { OnlyReads = onlyReads };
        Pool = servers.CreatePool(PoolSize, _maxPoolWait, settings, Prepare);
        Tail = servers.CreatePool(1, _maxQuickPoolWait, quickSettings, Prepare);
        // Orleans' tables contain nothing that was acknowledged to a client. If they waited for a standby that is away, each write
        // would occupy a connection.
        var orleansSettings = new SessionSettings(cluster, options, _maxLockWait, waitsForStandby: false) { MustBeWritable = true };
        Orleans = servers.CreatePool(PoolSize, _maxPoolWait, orleansSettings, Prepare);
        Silos = new PostgresPool([servers.CreateSource(quickSettings, HeartbeatLoginSeconds, static server =>
        {
            Prepare(server);
            server.CommandTimeout = QuickSeconds;
        })], _maxQuickPoolWait);
        Dedicated = servers.CreateSource(quickSettings, ConnectionSettings.ConnectSeconds, static server =>
        {
            server.Pooling = false;
            server.CommandTimeout = AppendSeconds;
            ConnectionSettings.SetDefault(server, "Read Buffer Size", BufferSize);
        });
        Adoption = new ServerAdoption(servers.Closing);
        Confirmation = new StandbyConfirmation(Tail);
    }

    /// <summary>Connections for the checkpoint, and for earlier rows of the log.</summary>
    public PostgresPool Pool { get; }

    /// <summary>The connection for the end of the log. A silo that cannot read it stops serving, so it waits behind no long
    /// task.</summary>
    public PostgresPool Tail { get; }

    /// <summary>The connection for heartbeats, which must not wait for a connection of <see cref="Pool"/>.</summary>
    public PostgresPool Silos { get; }

    /// <summary>Connections without a pool, which their users keep open: one each for appends, for LISTEN, and for the
    /// <see cref="CommitWaitConnection"/>.</summary>
    public PostgresSource Dedicated { get; }

    /// <summary>Connections for Orleans' ADO.NET providers.</summary>
    public PostgresPool Orleans { get; }

    public ServerAdoption Adoption { get; }

    public StandbyConfirmation Confirmation { get; }

    /// <summary>The server, the database and the schema, for the operator.</summary>
    public required string Description { get; init; }

    /// <summary>Creates the sources of connections, with the form of the password that the server accepts, and checks that each
    /// connection gets a session of its own.</summary>
    /// <remarks>Only SCRAM normalizes passwords, and only those without certain characters. So the password as it is comes
    /// first.</remarks>
    /// <exception cref="DatabaseException">The connection string is invalid, or the database cannot be used.</exception>
    public static async Task<PostgresConnections> ToAsync(
        string connectionString, string cluster, CancellationToken cancellationToken, bool onlyReads = false)
    {
        try
        {
            return await CheckAsync(To(connectionString, cluster, onlyReads), cancellationToken);
        }
        catch (DatabaseException failure) when (
            ScramPassword.IsWrong(failure.GetBaseException()) && ScramPassword.TryNormalize(connectionString) is { } normalized)
        {
            return await CheckAsync(To(normalized, cluster, onlyReads), cancellationToken);
        }
    }

    /// <summary>Creates the sources of connections. Does not connect.</summary>
    /// <exception cref="DatabaseException">The connection string is invalid.</exception>
    public static PostgresConnections To(string connectionString, string cluster, bool onlyReads = false)
    {
        try
        {
            var settings = ConnectionSettings.Complete(connectionString);
            string description = $"{ConnectionSettings.Describe(settings)} schema {cluster}";
            var servers = new PostgresServers(settings);
            return new PostgresConnections(servers, settings.Options, cluster, onlyReads) { Description = description };
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or NotSupportedException)
        {
            throw new DatabaseException($"the database's connection string is invalid: {failure.Message}", failure);
        }
    }

    /// <inheritdoc cref="PostgresServers.StopLogins"/>
    public void StopLogins() => _servers.StopLogins();

    public ValueTask DisposeAsync() => _servers.DisposeAsync();

    private static void Prepare(NpgsqlConnectionStringBuilder server) =>
        ConnectionSettings.SetDefault(server, "Max Auto Prepare", MaxPrepared);

    // Disposes of the connections if the check fails.
    private static async Task<PostgresConnections> CheckAsync(PostgresConnections connections, CancellationToken cancellationToken)
    {
        try
        {
            var plain = connections._servers.CreateSource(settings: null, ConnectionSettings.ConnectSeconds, static server =>
            {
                server.Pooling = false;
                server.MaxAutoPrepare = 0;
            });
            await PoolerCheck.RunAsync(plain, cancellationToken);
            return connections;
        }
        catch (Exception failure)
        {
            await connections.DisposeAsync();
            if (PostgresFailures.IsUnavailable(failure))
                throw new DatabaseException($"{connections.Description} cannot be used: {PostgresFailures.TextOf(failure)}", failure);
            throw;
        }
    }
}
