using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>A server that the test may change, and an open cluster whose role has no special rights.</summary>
public abstract class AdministeredDatabaseTest : IAsyncLifetime
{
    private protected PostgresServer Server { get; private set; } = null!;

    private protected PostgresDatabase Database { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await PostgresServer.StartAsync();
        await Server.QueryAsync("CREATE ROLE tenant LOGIN", "GRANT CREATE ON DATABASE postgres TO tenant");
        Database = await OpenAsync("cluster");
    }

    public async ValueTask DisposeAsync()
    {
        await Database.DisposeAsync();
        await Server.DisposeAsync();
    }

    private protected Task<PostgresDatabase> OpenAsync(string cluster) =>
        PostgresDatabase.OpenAsync($"{Server.ConnectionString};Username=tenant", cluster, Genesis.State, Genesis.Znodes(), default);

    /// <summary>Runs statements in a session of the administrator, which stays open.</summary>
    private protected async Task<NpgsqlConnection> HoldAsync(string statements, string database = "postgres")
    {
        var connection = new NpgsqlConnection(
            $"{Server.ConnectionString};Database={database};Pooling=false;Application Name=report");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statements, connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    private protected Task EndSessionsAsync() =>
        Server.QueryAsync("SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE usename = 'tenant'");
}
