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
    private readonly CancellationTokenSource _closing = new();
    private long _lastOpened;

    /// <param name="settings">The common settings of all connections. The host can be a list.</param>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    public PostgresServers(NpgsqlConnectionStringBuilder settings)
    {
        _servers = [.. ConnectionSettings.SplitServers(settings)];
        Timelines = new UsedTimelines(CloseIdleConnections);
        _finder = new PrimaryFinder(
            BuildAll(settings: null, PostgresConnections.QuickSeconds, static server =>
            {
                server.Pooling = false;
                server.CommandTimeout = PostgresConnections.QuickSeconds;
            }),
            Closing);
    }

    /// <summary>Is cancelled by <see cref="StopLogins"/>.</summary>
    public CancellationToken Closing => _closing.Token;

    public UsedTimelines Timelines { get; }

    /// <summary>Creates a source of connections to the primary.</summary>
    /// <param name="settings">Sets up each connection; null to leave the session as it is.</param>
    /// <param name="quickSeconds">The timeout of the short attempts of a <see cref="LoginRace"/>.</param>
    /// <param name="configure">Changes the settings of the connection string.</param>
    public PostgresSource CreateSource(SessionSettings? settings, int quickSeconds, Action<NpgsqlConnectionStringBuilder> configure) =>
        new(BuildAll(settings, quickSeconds, configure), _finder, this);

    /// <summary>Creates a pool, each of whose connections has its own source.</summary>
    public PostgresPool CreatePool(
        int size, TimeSpan maxWait, SessionSettings settings, Action<NpgsqlConnectionStringBuilder> configure) =>
        new([.. Enumerable.Range(0, size).Select(_ => CreateSource(settings, ConnectionSettings.ConnectSeconds, configure))], maxWait);

    /// <summary>Fails all callers that wait for a login, now and later, so that a long timeout does not delay a stop.</summary>
    public void StopLogins() => _closing.Cancel();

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
        StopLogins();
        foreach (var source in _sources)
            await source.DisposeAsync();
    }

    /// <summary>Closes the idle connections of all sources, and searches the primary again. Call it when a connection has failed,
    /// since the others go to the same server.</summary>
    public void Renew()
    {
        Volatile.Write(ref _lastOpened, 0);
        _finder.Forget();
        CloseIdleConnections();
    }

    // A connection that is in use is closed when it returns.
    private void CloseIdleConnections()
    {
        foreach (var source in _sources)
            source.Clear();
    }

    private ServerSources[] BuildAll(SessionSettings? settings, int quickSeconds, Action<NpgsqlConnectionStringBuilder> configure) =>
    [
        .. _servers.Select(server =>
        {
            var patient = Build(server, settings, configure);
            // A timeout of 0 is infinite.
            if (server.Timeout > 0 && server.Timeout <= quickSeconds)
                return new ServerSources(patient, patient, Timeout.InfiniteTimeSpan);
            var hurried = new NpgsqlConnectionStringBuilder(server.ConnectionString) { Timeout = quickSeconds };
            return new ServerSources(patient, Build(hurried, settings, configure), TimeSpan.FromSeconds(quickSeconds));
        }),
    ];

    private NpgsqlDataSource Build(
        NpgsqlConnectionStringBuilder server, SessionSettings? settings, Action<NpgsqlConnectionStringBuilder> configure)
    {
        var builder = new NpgsqlDataSourceBuilder(server.ConnectionString);
        configure(builder.ConnectionStringBuilder);
        builder.UseLoggerFactory(NoCancelRequests.Instance);
        // The statements need no custom types, and the query for them is subject to the role's timeouts.
        builder.ConfigureTypeLoading(static types => types.EnableTypeLoading(false));
        var source = PostgresTls.Build(
            builder, settings is null ? null : (connection, blocks) => settings.ApplyAsync(connection, Timelines, blocks));
        _sources.Add(source);
        return source;
    }
}
