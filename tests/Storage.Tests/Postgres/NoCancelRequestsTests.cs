using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class NoCancelRequestsTests(PostgresFixture fixture)
{
    [Fact]
    public async Task Check_passes_and_keeps_the_connection()
    {
        await using var connections = PostgresConnections.To(fixture.Server.ConnectionString, "public");
        await using var connection = await connections.Pool.OpenConnectionAsync();
        await using var command = new NpgsqlCommand("SELECT pg_backend_pid() FROM pg_sleep(0.01)", connection);
        int process = connection.ProcessID;

        for (int i = 0; i < 20; i++)
        {
            await NoCancelRequests.CheckAsync(connection, default);
            Assert.Equal(process, await command.ExecuteScalarAsync());
        }
    }

    [Fact]
    public async Task Start_fails_if_Npgsql_sends_cancel_requests()
    {
        await using var source = NpgsqlDataSource.Create(fixture.Server.ConnectionString);
        await using var connection = await source.OpenConnectionAsync();

        var failure = await Assert.ThrowsAsync<DatabaseException>(
            () => DatabaseCheck.RunAsync(connection, isAssumedDurable: true, default));

        Assert.Matches(@"Npgsql [\d.]+ from sending cancel requests", failure.Message);
    }
}
