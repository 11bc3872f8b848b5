using Npgsql;

namespace Coordination.Cluster.Tests;

internal static class DatabaseQuery
{
    internal static async Task<T> QueryAsync<T>(PostgresServer server, string text)
    {
        await using var connection = new NpgsqlConnection(server.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    internal static Task<long> CountSilosAsync(PostgresCluster cluster) =>
        QueryAsync<long>(cluster.Database, $"SELECT count(*) FROM \"{cluster.Name}\".silo");
}
