using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Opens connections to the primary.</summary>
/// <param name="sources">One for each server.</param>
/// <param name="finder">Chooses among them.</param>
/// <param name="servers">Owns the sources.</param>
internal sealed class PostgresSource(IReadOnlyList<NpgsqlDataSource> sources, PrimaryFinder finder, PostgresServers servers)
{
    public string ConnectionString => sources[0].ConnectionString;

    /// <summary>Whether a connection can be opened without a search for the primary.</summary>
    public bool KnowsPrimary => finder.HasResult;

    /// <summary>Changes with each <see cref="Renew"/>: connections opened before may belong to a server that does not
    /// respond.</summary>
    public int Generation => finder.Generation;

    /// <summary>Returns a connection that is not open yet.</summary>
    public NpgsqlConnection CreateConnection() => FindPrimary().CreateConnection();

    public NpgsqlConnection OpenConnection()
    {
        var primary = FindPrimary();
        try
        {
            return primary.OpenConnection();
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            servers.OnOpenFailed(failure);
            throw;
        }
    }

    public async ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken)
    {
        var primary = sources[await finder.FindAsync(cancellationToken)];
        try
        {
            var connection = await primary.OpenConnectionAsync(cancellationToken);
            servers.OnOpened();
            return connection;
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            servers.OnOpenFailed(failure);
            throw;
        }
    }

    /// <inheritdoc cref="PostgresServers.Renew"/>
    public void Renew() => servers.Renew();

    private NpgsqlDataSource FindPrimary() => sources[finder.FindAsync(CancellationToken.None).GetAwaiter().GetResult()];
}
