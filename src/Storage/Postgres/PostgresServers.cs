using System.Diagnostics;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>The servers in a connection string, one of which is the primary.</summary>
internal sealed class PostgresServers : IAsyncDisposable
{
    private static readonly TimeSpan _maxUnused = TimeSpan.FromSeconds(10);

    private readonly List<NpgsqlConnectionStringBuilder> _servers;
    private readonly List<NpgsqlDataSource> _sources = [];
    private readonly PrimaryFinder _finder;
    private long _lastOpened;

    /// <param name="settings">The common settings of all connections. The host can be a list.</param>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    public PostgresServers(NpgsqlConnectionStringBuilder settings)
    {
        _servers = [.. (settings.Host ?? "").Split(',', StringSplitOptions.TrimEntries).Select(host => Select(settings, host))];
        _finder = new PrimaryFinder(
            [.. _servers.Select(static server => Build(server, settings: null, static server =>
            {
                server.Pooling = false;
                server.Timeout = PostgresConnections.QuickSeconds;
                server.CommandTimeout = PostgresConnections.QuickSeconds;
            }))]);
    }

    /// <summary>Creates a source of connections to the primary.</summary>
    /// <param name="settings">Sets up each connection.</param>
    /// <param name="configure">Changes the settings of the connection string.</param>
    public PostgresSource CreateSource(SessionSettings settings, Action<NpgsqlConnectionStringBuilder> configure)
    {
        NpgsqlDataSource[] sources = [.. _servers.Select(server => Build(server, settings, configure))];
        _sources.AddRange(sources);
        return new PostgresSource(sources, _finder, this);
    }

    /// <summary>Creates a pool, each of whose connections has its own source.</summary>
    public PostgresPool CreatePool(
        int size, TimeSpan maxWait, SessionSettings settings, Action<NpgsqlConnectionStringBuilder> configure) =>
        new([.. Enumerable.Range(0, size).Select(_ => CreateSource(settings, configure))], maxWait);

    /// <summary>Called when a source has returned a connection, a new one or one that it had kept.</summary>
    public void OnOpened() => Volatile.Write(ref _lastOpened, Stopwatch.GetTimestamp());

    /// <remarks>A server that is full, or has a new password, still serves the open connections, and they could not be opened
    /// again. But if none is in use, none would reveal a failover: a pooler rejects connections while its server is gone.</remarks>
    public void OnOpenFailed(Exception failure)
    {
        bool isInUse = Stopwatch.GetElapsedTime(Volatile.Read(ref _lastOpened)) < _maxUnused;
        if (!PostgresFailures.IsRejection(failure) || !isInUse)
            Renew();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var source in _sources)
            await source.DisposeAsync();
    }

    /// <summary>Closes the idle connections of all sources, and searches the primary again. Call it when a connection has failed,
    /// since the others go to the same server.</summary>
    public void Renew()
    {
        Volatile.Write(ref _lastOpened, 0);
        _finder.Forget();
        foreach (var source in _sources)
            source.Clear();
    }

    private static NpgsqlConnectionStringBuilder Select(NpgsqlConnectionStringBuilder settings, string host)
    {
        var server = new NpgsqlConnectionStringBuilder(settings.ConnectionString) { Host = host };
        // The log always needs the primary.
        server.Remove("Target Session Attributes");
        server.Remove("Load Balance Hosts");
        return server;
    }

    private static NpgsqlDataSource Build(
        NpgsqlConnectionStringBuilder server, SessionSettings? settings, Action<NpgsqlConnectionStringBuilder> configure)
    {
        var builder = new NpgsqlDataSourceBuilder(server.ConnectionString);
        configure(builder.ConnectionStringBuilder);
        builder.UseLoggerFactory(NoCancelRequests.Instance);
        // The statements need no custom types, and the query for them is subject to the role's timeouts.
        builder.ConfigureTypeLoading(static types => types.EnableTypeLoading(false));
        if (settings is not null)
            builder.UsePhysicalConnectionInitializer(settings.Apply, settings.ApplyAsync);
        return builder.Build();
    }
}
