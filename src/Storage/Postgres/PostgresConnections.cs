using System.Globalization;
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

    private const int ConnectSeconds = 5;
    private const int CommandSeconds = 10;
    private const int AppendSeconds = 5;
    private const int PoolSize = 2;
    private const int MaxPrepared = 32;
    private const int KeepAliveSeconds = 5;

    /// <summary>The lock timeout of quick statements.</summary>
    public static readonly TimeSpan MaxQuickLockWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _maxLockWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _maxPoolWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _maxQuickPoolWait = TimeSpan.FromSeconds(5);

    // Larger than a row of the log, so that a row needs one read.
    private const int BufferSize = 128 << 10;

    private readonly PostgresServers _servers;

    private PostgresConnections(PostgresServers servers, string? options, string cluster)
    {
        _servers = servers;
        var settings = new SessionSettings(cluster, options, _maxLockWait);
        var quickSettings = new SessionSettings(cluster, options, MaxQuickLockWait);
        Pool = servers.CreatePool(PoolSize, _maxPoolWait, settings, static server => server.MaxAutoPrepare = MaxPrepared);
        Tail = servers.CreatePool(1, _maxQuickPoolWait, quickSettings, static server => server.MaxAutoPrepare = MaxPrepared);
        // Orleans' tables contain nothing that was acknowledged to a client. If they waited for a standby that is away, each write
        // would occupy a connection.
        var orleansSettings = new SessionSettings(cluster, options, _maxLockWait, waitsForStandby: false) { MustBeWritable = true };
        Orleans = servers.CreatePool(PoolSize, _maxPoolWait, orleansSettings, static server => server.MaxAutoPrepare = MaxPrepared);
        Silos = servers.CreatePool(1, _maxQuickPoolWait, quickSettings, static server =>
        {
            server.MaxAutoPrepare = MaxPrepared;
            server.Timeout = QuickSeconds;
            server.CommandTimeout = QuickSeconds;
        });
        Dedicated = servers.CreateSource(quickSettings, static server =>
        {
            server.Pooling = false;
            server.CommandTimeout = AppendSeconds;
            server.ReadBufferSize = BufferSize;
        });
    }

    /// <summary>Connections for the checkpoint, and for earlier rows of the log.</summary>
    public PostgresPool Pool { get; }

    /// <summary>The connection for the end of the log. A silo that cannot read it stops serving, so it waits behind no long
    /// task.</summary>
    public PostgresPool Tail { get; }

    /// <summary>The connection for heartbeats, which must not wait for a connection of <see cref="Pool"/>.</summary>
    public PostgresPool Silos { get; }

    /// <summary>Connections without a pool, which their users keep open: one each for appends, LISTEN and NOTIFY.</summary>
    public PostgresSource Dedicated { get; }

    /// <summary>Connections for Orleans' ADO.NET providers.</summary>
    public PostgresPool Orleans { get; }

    /// <summary>The server, the database and the schema, for the operator.</summary>
    public required string Description { get; init; }

    /// <summary>Creates the sources of connections, with the form of the password that the server accepts.</summary>
    /// <remarks>Only SCRAM normalizes passwords, and only those without certain characters. So the password as it is comes
    /// first.</remarks>
    /// <exception cref="DatabaseException">The connection string is invalid.</exception>
    public static async Task<PostgresConnections> ToAsync(
        string connectionString, string cluster, CancellationToken cancellationToken)
    {
        var connections = To(connectionString, cluster);
        if (ScramPassword.TryNormalize(connectionString) is not { } normalized)
            return connections;
        await using (connections)
        {
            try
            {
                await using var connection = await connections.Pool.OpenConnectionAsync(cancellationToken);
            }
            catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
            {
                // The caller meets any other failure again, and reports it.
                if (ScramPassword.IsWrong(failure))
                    return To(normalized, cluster);
            }
        }
        return To(connectionString, cluster);
    }

    /// <summary>Creates the sources of connections. Does not connect.</summary>
    /// <exception cref="DatabaseException">The connection string is invalid.</exception>
    public static PostgresConnections To(string connectionString, string cluster)
    {
        try
        {
            var settings = new NpgsqlConnectionStringBuilder(connectionString);
            string description = string.Create(
                CultureInfo.InvariantCulture, $"{settings.Host}:{settings.Port}/{settings.Database} schema {cluster}");
            settings.ApplicationName ??= "coordination";
            // Npgsql tries Kerberos for each connection, and its library aborts a process that exits at the same time.
            if (!settings.ShouldSerialize("GSS Encryption Mode"))
                settings.GssEncryptionMode = GssEncryptionMode.Disable;
            settings.Timeout = ConnectSeconds;
            settings.CommandTimeout = CommandSeconds;
            settings.TcpKeepAlive = true;
            settings.TcpKeepAliveTime = KeepAliveSeconds;
            settings.TcpKeepAliveInterval = KeepAliveSeconds;
            settings.Pooling = true;
            settings.MinPoolSize = 0;
            settings.MaxPoolSize = 1;
            // Npgsql replaces a connection after an hour. The server may reject the new one.
            if (!settings.ShouldSerialize("Connection Lifetime"))
                settings.ConnectionLifetime = 0;
            // A reset would discard the SessionSettings.
            settings.NoResetOnClose = true;
            settings.SearchPath = null;
            return new PostgresConnections(new PostgresServers(settings), settings.Options, cluster) { Description = description };
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or NotSupportedException)
        {
            throw new DatabaseException($"the database's connection string is invalid: {failure.Message}", failure);
        }
    }

    public ValueTask DisposeAsync() => _servers.DisposeAsync();
}
