using System.Data.Common;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Opens connections to the primary.</summary>
internal sealed class PostgresSource : DbDataSource
{
    private readonly IReadOnlyList<NpgsqlDataSource> _servers;
    private readonly PrimaryFinder _finder;
    private readonly Action _renew;

    public PostgresSource(IReadOnlyList<NpgsqlDataSource> servers, PrimaryFinder finder, Action renew)
    {
        _servers = servers;
        _finder = finder;
        _renew = renew;
    }

    public override string ConnectionString => _servers[0].ConnectionString;

    /// <summary>Whether a connection can be opened without a search for the primary.</summary>
    public bool KnowsPrimary => _finder.HasResult;

    public new NpgsqlConnection OpenConnection()
    {
        var primary = _servers[_finder.FindAsync(CancellationToken.None).GetAwaiter().GetResult()];
        try
        {
            return primary.OpenConnection();
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            Renew();
            throw;
        }
    }

    public new async ValueTask<NpgsqlConnection> OpenConnectionAsync(CancellationToken cancellationToken = default)
    {
        var primary = _servers[await _finder.FindAsync(cancellationToken)];
        try
        {
            return await primary.OpenConnectionAsync(cancellationToken);
        }
        catch (Exception failure) when (PostgresFailures.IsUnavailable(failure))
        {
            Renew();
            throw;
        }
    }

    /// <summary>Closes the idle connections of all sources, and searches the primary again. Call it when a connection has failed,
    /// since the others go to the same server.</summary>
    public void Renew() => _renew();

    /// <summary>Changes with each <see cref="Renew"/>: connections opened before may belong to a server that does not
    /// respond.</summary>
    public int Generation => _finder.Generation;

    protected override DbConnection CreateDbConnection() =>
        _servers[_finder.FindAsync(CancellationToken.None).GetAwaiter().GetResult()].CreateConnection();

    protected override DbConnection OpenDbConnection() => OpenConnection();

    protected override async ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        await OpenConnectionAsync(cancellationToken);

    protected override async ValueTask DisposeAsyncCore()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var server in _servers)
            server.Dispose();
    }
}
