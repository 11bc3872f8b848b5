using System.Globalization;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The connections of one silo to its cluster's database.</summary>
internal sealed class PostgresConnections : IAsyncDisposable
{
    /// <summary>The timeout of statements that take milliseconds if the server responds.</summary>
    public const int QuickSeconds = 3;

    private const int ConnectSeconds = 5;
    private const int CommandSeconds = 10;
    private const int AppendSeconds = 5;
    private const int MaxPooled = 16;
    private const int MaxSiloConnections = 2;
    private const int MaxPrepared = 32;
    private const int KeepAliveSeconds = 5;

    /// <summary>The lock timeout of quick statements.</summary>
    public static readonly TimeSpan MaxQuickLockWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _maxLockWait = TimeSpan.FromSeconds(5);

    // Larger than a row of the log, so that a row needs one read.
    private const int BufferSize = 128 << 10;

    private PostgresConnections(PostgresServers servers, string? options, string cluster)
    {
        var settings = new SessionSettings(cluster, options, _maxLockWait);
        var quickSettings = new SessionSettings(cluster, options, MaxQuickLockWait);
        Pool = servers.CreateSource(settings, static server => server.MaxAutoPrepare = MaxPrepared);
        // Orleans' tables contain nothing that was acknowledged to a client. If they waited for a standby that is away, each write
        // would occupy a connection.
        var orleansSettings = new SessionSettings(cluster, options, _maxLockWait, waitsForStandby: false);
        Orleans = servers.CreateSource(orleansSettings, static server => server.MaxAutoPrepare = MaxPrepared);
        Silos = servers.CreateSource(quickSettings, static server =>
        {
            server.MaxAutoPrepare = MaxPrepared;
            server.MaxPoolSize = MaxSiloConnections;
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

    /// <summary>Connections for single queries and transactions.</summary>
    public PostgresSource Pool { get; }

    /// <summary>Connections for heartbeats, which must not wait for a connection of <see cref="Pool"/>.</summary>
    public PostgresSource Silos { get; }

    /// <summary>Connections without a pool, which their users keep open and can configure.</summary>
    public PostgresSource Dedicated { get; }

    /// <summary>Connections for Orleans' ADO.NET providers.</summary>
    public PostgresSource Orleans { get; }

    /// <summary>The server, the database and the schema, for the operator.</summary>
    public required string Description { get; init; }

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
            settings.MaxPoolSize = MaxPooled;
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

    /// <summary>Runs an idempotent operation over a connection of the pool. If the connection was broken, it retries once over a
    /// new one.</summary>
    /// <exception cref="LogUnavailableException">The operation failed. The message begins with
    /// <paramref name="failing"/>.</exception>
    public async ValueTask<T> RunAsync<T>(
        string failing, Func<NpgsqlConnection, ValueTask<T>> run, CancellationToken cancellationToken)
    {
        try
        {
            try
            {
                await using var connection = await Pool.OpenConnectionAsync(cancellationToken);
                return await run(connection);
            }
            catch (Exception failure) when (PostgresFailures.IsLost(failure))
            {
                // The other connections in the pool are probably broken too.
                Pool.Renew();
            }
            await using var fresh = await Pool.OpenConnectionAsync(cancellationToken);
            return await run(fresh);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            await PausedSessions.EndAfterAsync(failure, Pool);
            throw PostgresFailures.Of(failure, failing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Pool.DisposeAsync();
        await Silos.DisposeAsync();
        await Dedicated.DisposeAsync();
        await Orleans.DisposeAsync();
    }
}
