using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class CheckpointLoadTests(PostgresFixture fixture)
{
    private readonly string _cluster = $"load_{Guid.NewGuid():n}";

    [Fact]
    public async Task Load_beside_a_rewrite_of_the_table_reads_all_znodes()
    {
        await using var database = await OpenAsync();
        await using var rewriter = await ConnectAsync();
        await ExecuteAsync(rewriter, "BEGIN; ALTER TABLE znode ADD COLUMN filler float8 DEFAULT random()");

        var znodes = new ZnodeCounter();
        var loading = database.Checkpoint.LoadAsync(znodes, default).AsTask();
        await Wait.UntilAsync(async () => loading.IsCompleted || await ExecuteAsync(
            rewriter, "SELECT EXISTS (SELECT FROM pg_locks WHERE relation = 'znode'::regclass AND NOT granted)") is true);
        await ExecuteAsync(rewriter, "COMMIT");
        await loading;

        Assert.Equal(Genesis.Znodes().Count(), znodes.Count);
    }

    [Theory]
    [InlineData("TRUNCATE znode")]
    [InlineData("DELETE FROM znode WHERE path <> '/'")]
    public async Task Checkpoint_without_the_system_znodes_is_rejected(string damage)
    {
        await using var database = await OpenAsync();
        await using var connection = await ConnectAsync();
        await ExecuteAsync(connection, damage);

        var failure = await Assert.ThrowsAsync<LogCorruptException>(
            () => database.Checkpoint.LoadAsync(new ZnodeCounter(), default).AsTask());

        Assert.Contains("the table znode has lost rows", failure.Message);
    }

    private static async Task<object?> ExecuteAsync(NpgsqlConnection connection, string statement)
    {
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync();
    }

    private Task<PostgresDatabase> OpenAsync() =>
        PostgresDatabase.OpenAsync(fixture.Server.ConnectionString, _cluster, Genesis.State, Genesis.Znodes(), default);

    private async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = new NpgsqlConnection($"{fixture.Server.ConnectionString};Search Path={_cluster};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    private sealed class ZnodeCounter : ICheckpointReceiver
    {
        public int Count { get; private set; }

        public void Znode(scoped in ZnodeRecord record) => Count++;

        public void Session(SessionRecord session) => Assert.Fail("a new checkpoint has a session");

        public void Counter(string name, long next) => Assert.Fail("a new checkpoint has a counter");
    }
}
