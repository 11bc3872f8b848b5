using System.Data.Common;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Addresses;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Sessions whose settings differ from PostgreSQL's defaults.</summary>
[Collection("PostgreSQL")]
[Trait("Needs", "PostgreSQL")]
public sealed class PostgresSessionTests(PostgresFixture fixture)
{
    private readonly string _cluster = $"session {Guid.NewGuid():N}";

    [Fact]
    public async Task Role_defaults_do_not_affect_the_database()
    {
        string role = $"role_{Guid.NewGuid():N}";
        await using (var administrator = NpgsqlDataSource.Create(fixture.Server.ConnectionString))
        {
            await ExecuteAsync(administrator, $"CREATE ROLE {role} LOGIN");
            await ExecuteAsync(administrator, $"GRANT CREATE ON DATABASE postgres TO {role}");
            foreach (string setting in (string[])[
                "client_min_messages = error", "statement_timeout = 100", "lock_timeout = 1", "idle_session_timeout = 2000",
                "idle_in_transaction_session_timeout = 1",
                "default_transaction_isolation = serializable", "default_transaction_deferrable = on",
                "synchronous_commit = off", "search_path = pg_catalog"])
            {
                await ExecuteAsync(administrator, $"ALTER ROLE {role} SET {setting}");
            }
        }
        var settings = new NpgsqlConnectionStringBuilder(fixture.Server.ConnectionString) { Username = role };
        await using var database = await OpenAsync(settings.ConnectionString);
        await ExpectUsableAsync(database);
        await using var connection = await database.OrleansSource.OpenConnectionAsync();
        Assert.Equal(
            "warning 0 0 read committed off off",
            await QueryAsync<string>(
                connection,
                """
                SELECT concat_ws(' ', current_setting('client_min_messages'), current_setting('statement_timeout'),
                  current_setting('idle_session_timeout'), current_setting('transaction_isolation'),
                  current_setting('transaction_read_only'), current_setting('transaction_deferrable'))
                """));
    }

    [Fact]
    public async Task PgBouncer_in_session_mode_is_supported()
    {
        await using var pooler = await Pooler.StartPgBouncerAsync(fixture.Server);
        await using var database = await OpenAsync(pooler.ConnectionString);
        await ExpectUsableAsync(database);
        await using (var connection = await database.OrleansSource.OpenConnectionAsync())
            Assert.True(await QueryAsync<long>(connection, "SELECT count(*) FROM OrleansQuery") > 0);
        await using var direct = new NpgsqlConnection(fixture.Server.ConnectionString);
        await direct.OpenAsync();
        Assert.Equal(0L, await QueryAsync<long>(
            direct, "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'"));
        Assert.Equal(1L, await QueryAsync<long>(
            direct, $"SELECT count(*) FROM pg_tables WHERE schemaname = '{_cluster}' AND tablename = 'log'"));
    }

    [Fact]
    public async Task Unix_socket_is_supported()
    {
        string folder = Uri.EscapeDataString(await fixture.Server.QueryAsync("SHOW unix_socket_directories"));
        await using var database = await OpenAsync(
            ConnectionStringCheck.ExpectValid($"postgresql://coordination@{folder}:{fixture.Server.Port}/postgres"));
        await ExpectUsableAsync(database);
    }

    private static async Task ExpectUsableAsync(PostgresDatabase database)
    {
        var tail = await database.Log.AppendAsync(default, "one", "two");
        var grant = await database.Log.AppendLock.TakeAsync(tail);
        Assert.True(grant.IsAcquired);
        tail = await database.Log.AppendAsync(tail, "three");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => database.Log.ReadTailAsync(default).AsTask()));
        Assert.Equal(["one", "two", "three"], (await database.Log.ReadAllAsync()).Texts());
        Assert.Equal(Genesis.State, await database.Checkpoint.FlushAsync(default));
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await database.Silos.RegisterAsync(silo, default);
        Assert.True(await database.Silos.SendHeartbeatAsync(silo.Identity, default));
        // Notices that are sent before LISTEN are lost.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        do
            database.Notices.Announce(tail.LastZxid);
        while (await database.Notices.WaitAsync(TimeSpan.FromMilliseconds(100), timeout.Token) != tail.LastZxid);
    }

    private Task<PostgresDatabase> OpenAsync(string connectionString) => PostgresDatabase.OpenAsync(
        connectionString, _cluster, Genesis.State, Genesis.Znodes(), default);

    private static async Task ExecuteAsync(NpgsqlDataSource source, string text)
    {
        await using var command = source.CreateCommand(text);
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<T> QueryAsync<T>(DbConnection connection, string text)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = text;
        return (T)(await command.ExecuteScalarAsync())!;
    }
}
