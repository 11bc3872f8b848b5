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
        await using var pooler = await Pooler.StartPgBouncerAsync(fixture.Server, mode, sessions, rotates);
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
    [InlineData(2)]
    [InlineData(PostgresConnections.Max + 1)]
    public async Task Several_poolers_behind_one_address_are_rejected(int instances)
    {
        var poolers = await Task.WhenAll(
            Enumerable.Range(0, instances).Select(_ => Pooler.StartPgBouncerAsync(fixture.Server, "transaction")));
        try
        {
            int next = 0;
            await using var address = new TcpProxy(poolers[0].EndPoint)
            {
                Balance = () => poolers[Interlocked.Increment(ref next) % instances].EndPoint,
            };

            // More instances than the first check has connections are found by a later login.
            var failure = await Record.ExceptionAsync(async () =>
            {
                await using var database = await OpenAsync($"{poolers[0].ConnectionString};Port={address.EndPoint.Port}");
                for (int login = 0; login < 2 * instances; login++)
                {
                    address.Cut();
                    await database.Log.ReadTailAsync(default);
                }
            });

            Assert.Contains("pooler in transaction or statement mode", failure?.Message);
        }
        finally
        {
            await Task.WhenAll(poolers.Select(static pooler => pooler.DisposeAsync().AsTask()));
        }
    }

    [Theory]
    [InlineData("backend_weight0 = 0")]
    [InlineData("statement_level_load_balance = on")]
    [Trait("Length", "long")]
    public async Task Load_balancer_that_cannot_keep_a_session_on_the_primary_is_named(string setting)
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        await using var balancer = await Pooler.StartPgpoolAsync(primary, standby, setting);

        var failure = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(balancer.ConnectionString));

        Assert.Contains("Pgpool-II", failure.Message);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Load_balancer_with_its_defaults_shows_the_end_of_the_log()
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var standby = await PostgresServer.StartStandbyAsync(primary);
        await using var direct = await OpenAsync(primary.ConnectionString);
        await standby.CatchUpWithAsync(primary);
        await standby.QueryAsync("SELECT pg_wal_replay_pause()");
        await using var balancer = await Pooler.StartPgpoolAsync(primary, standby, "");

        LogTail tail = default;
        for (int start = 0; start < 6; start++)
        {
            await using var balanced = await OpenAsync(balancer.ConnectionString);
            var before = tail;
            tail = await direct.Log.AppendAsync(tail, "direct");

            Assert.Equal(tail, await balanced.Log.ReadTailAsync(default));
            Assert.Equal(["direct"], (await balanced.Log.AppendLock.TakeAsync(before)).Missed.Rows.Texts());
            tail = await balanced.Log.AppendAsync(tail, "balanced");
            Assert.Equal(["direct", "balanced"], (await balanced.Log.ReadAllAsync(before)).Texts());
        }
    }

    [Fact]
    public async Task Statement_in_the_session_of_another_connection_is_not_believed()
    {
        await using var database = await OpenAsync(fixture.Server.ConnectionString);
        await using var connections = PostgresConnections.To(fixture.Server.ConnectionString, _cluster);
        await using var connection = await connections.Pool.OpenConnectionAsync();
        Assert.Equal(default, (await LogQueries.ReadTailAsync(connection, default)).Tail);

        await using var mark = new NpgsqlCommand($"SET {OwnSession.Mark} = 'silo 0'", connection);
        await mark.ExecuteNonQueryAsync();

        await Assert.ThrowsAsync<WrongServerException>(async () => await LogQueries.ReadTailAsync(connection, default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Session_mode_is_accepted_while_silos_start_together(bool rotates)
    {
        await using var pooler = await Pooler.StartPgBouncerAsync(fixture.Server, rotates: rotates);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            for (int start = 0; start < 5; start++)
                await (await OpenAsync(pooler.ConnectionString)).DisposeAsync();
        }));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Session_pool_with_few_free_sessions_serves_a_command()
    {
        await (await OpenAsync(fixture.Server.ConnectionString)).DisposeAsync();
        await using var pooler = await Pooler.StartPgBouncerAsync(fixture.Server, poolSize: 3);

        Assert.True(await PostgresDatabase.ExistsAsync(pooler.ConnectionString, _cluster, default));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Session_pool_that_is_too_small_is_named()
    {
        await using var pooler = await Pooler.StartPgBouncerAsync(fixture.Server, poolSize: 1);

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
