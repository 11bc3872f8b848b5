using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Opens connections to the primary.</summary>
/// <param name="sources">One for each server.</param>
/// <param name="finder">Chooses among them.</param>
/// <param name="servers">Owns the sources.</param>
internal sealed class PostgresSource(IReadOnlyList<ServerSources> sources, PrimaryFinder finder, PostgresServers servers)
{
    // The source of the last login, which may have kept the connection.
    private volatile NpgsqlDataSource? _last;

    public string ConnectionString => sources[0].Patient.ConnectionString;

    /// <summary>Changes with each <see cref="Renew"/> and each of the <see cref="Moves"/>: connections opened before may belong to a
    /// server that does not respond, or that was replaced.</summary>
    public int Generation => finder.Generation + Moves;

    /// <inheritdoc cref="UsedTimelines.Moves"/>
    public int Moves => servers.Timelines.Moves;

    /// <summary>Returns a connection that is not open yet.</summary>
    public NpgsqlConnection CreateConnection() =>
        sources[finder.FindAsync(CancellationToken.None).GetAwaiter().GetResult()].Patient.CreateConnection();

    public NpgsqlConnection OpenConnection() => OpenAsync(Login.OpenBlockingAsync).AsTask().GetAwaiter().GetResult();

    public ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken) =>
        LoginRace.WaitAsync(OpenAsync(Login.OpenAsync), cancellationToken);

    /// <inheritdoc cref="PostgresServers.Renew"/>
    public void Renew() => servers.Renew();

    // OpenConnection blocks its caller's scheduler, so no step may return to it.
    private async ValueTask<NpgsqlConnection> OpenAsync(Func<NpgsqlDataSource, Task<Login>> open)
    {
        try
        {
            var primary = sources[await finder.FindAsync(servers.Closing).ConfigureAwait(false)];
            var login = await LogInAsync(primary, open).ConfigureAwait(false);
            _last = login.Source;
            servers.OnOpened();
            return login.Connection;
        }
        catch (OperationCanceledException) when (servers.Closing.IsCancellationRequested)
        {
            throw new NpgsqlException("the silo has closed its connections");
        }
    }

    private async ValueTask<Login> LogInAsync(ServerSources primary, Func<NpgsqlDataSource, Task<Login>> open)
    {
        try
        {
            var source = _last == primary.Quick ? primary.Quick : primary.Patient;
            var attempt = open(source);
            if (source != primary.Patient)
            {
                await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                attempt = attempt.IsCompletedSuccessfully ? attempt : open(primary.Patient);
            }
            return attempt.IsCompletedSuccessfully ? attempt.Result : await RaceAsync(attempt, primary, open).ConfigureAwait(false);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            _last = null;
            servers.OnOpenFailed(failure);
            throw;
        }
    }

    private Task<Login> RaceAsync(Task<Login> patient, ServerSources primary, Func<NpgsqlDataSource, Task<Login>> open)
    {
        return LoginRace.RunAsync(patient, primary, BeginQuickAsync, servers.Closing);

        async Task<Login> BeginQuickAsync()
        {
            var present = sources[await finder.CheckAsync().ConfigureAwait(false)];
            return await open(present.Quick).ConfigureAwait(false);
        }
    }
}
