using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PoolerCheckTests(PostgresFixture fixture)
{
    private readonly string _cluster = $"pooled_{Guid.NewGuid():N}";

    [Theory]
    [InlineData("transaction", 1, false)]
    [InlineData("transaction", 5, false)]
    [InlineData("transaction", 2, true)]
    [InlineData("transaction", 3, true)]
    [InlineData("statement", 1, false)]
    public async Task Pooler_that_shares_sessions_is_rejected_before_any_change(string mode, int sessions, bool rotates)
    {
        await using var pooler = await PgBouncer.StartAsync(fixture.Server, mode, sessions, rotates);
        await using var other = NpgsqlDataSource.Create($"{pooler.ConnectionString};Pooling=false");
        string[] paths = await ReadSearchPathsAsync(other, sessions);

        var opening = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(pooler.ConnectionString));
        var reading = await Assert.ThrowsAsync<DatabaseException>(
            () => StoreReader.OpenDatabaseAsync(pooler.ConnectionString, _cluster, default));

        Assert.Contains("pooler in transaction or statement mode", opening.Message);
        Assert.Equal(opening.Message, reading.Message);
        Assert.Equal("", await fixture.Server.QueryAsync($"SELECT to_regnamespace('{_cluster}')"));
        Assert.Equal(paths, await ReadSearchPathsAsync(other, sessions));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Session_mode_is_accepted_while_silos_start_together(bool rotates)
    {
        await using var pooler = await PgBouncer.StartAsync(fixture.Server, rotates: rotates);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            for (int start = 0; start < 5; start++)
                await (await OpenAsync(pooler.ConnectionString)).DisposeAsync();
        }));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Session_pool_that_is_too_small_is_named()
    {
        await using var pooler = await PgBouncer.StartAsync(fixture.Server, poolSize: 1);

        var failure = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(pooler.ConnectionString));

        Assert.Contains("does not serve a second connection", failure.Message);
    }

    // The concurrent statements make the pooler open all its sessions.
    private static Task<string[]> ReadSearchPathsAsync(NpgsqlDataSource source, int sessions) => Task.WhenAll(
        Enumerable.Range(0, sessions).Select(async _ =>
        {
            await using var command = source.CreateCommand("SELECT current_setting('search_path') FROM pg_sleep(0.3)");
            return (string)(await command.ExecuteScalarAsync())!;
        }));

    private Task<PostgresDatabase> OpenAsync(string connectionString) =>
        PostgresDatabase.OpenAsync(connectionString, _cluster, Genesis.State, Genesis.Znodes(), default);
}
