using System.Net;
using Coordination.Engine.Log;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The administrator changes the database while a silo's connections are open.</summary>
[Trait("Length", "long")]
public sealed class PostgresSettingsTests : AdministeredDatabaseTest
{
    private const string TakeCommits =
        "WITH taken AS (DELETE FROM commits RETURNING *) SELECT string_agg(DISTINCT setting, ' ') FROM taken";

    private LogTail _tail;

    [Fact]
    public async Task Each_commit_follows_a_reload_of_synchronous_commit_except_to_a_weaker_one()
    {
        await RecordCommitsAsync();
        foreach (string value in (string[])["off", "remote_apply", "local", "off", "remote_write", "on"])
        {
            await Server.SetAsync("synchronous_commit", value);
            await WriteEverythingAsync();
            Assert.Equal(value == "remote_apply" ? value : "on", await Server.QueryAsync(TakeCommits));
            Assert.Equal("local", await QueryAsOrleansAsync("SHOW synchronous_commit"));
        }
    }

    [Fact]
    public async Task Reload_between_an_append_and_its_commit_has_no_effect()
    {
        const int syncLength = 5;
        _tail = await Database.Log.AppendAsync(_tail, "first");
        await RecordCommitsAsync();
        await using var proxy = new TcpProxy(new IPEndPoint(IPAddress.Loopback, Server.Port));
        await using var connections = PostgresConnections.To($"{Server.ConnectionString};Port={proxy.EndPoint.Port}", "cluster");
        using var appender = new PostgresAppender(connections, lockKey: 1, AppendLockLimits.ForSilo());
        Assert.NotNull(appender.Read(_tail));
        proxy.SilenceWithin(static request => request.Length - syncLength);
        var appending = Task.Run(() => appender.TryInsert([LogRows.After(_tail, "second")], _tail));
        await Wait.UntilAsync(
            async () => await Server.QueryAsync("SELECT 1 FROM pg_locks WHERE locktype = 'advisory' LIMIT 1") == "1");

        await Server.SetAsync("synchronous_commit", "off");
        proxy.Restore();

        await Wait.ForAsync(appending);
        Assert.Equal("on", await Server.QueryAsync(TakeCommits));
    }

    [Fact]
    public async Task New_tables_are_durable_although_synchronous_commit_is_off()
    {
        await RecordCommitsAsync();
        await Server.SetAsync("synchronous_commit", "off");
        await Server.QueryAsync(
            """
            CREATE FUNCTION record_definition() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
              AS $$ BEGIN INSERT INTO public.commits VALUES (current_setting('synchronous_commit')); END $$;
            CREATE EVENT TRIGGER recording ON ddl_command_end EXECUTE FUNCTION record_definition()
            """);
        await using var created = await OpenAsync("created");
        Assert.Equal("on", await Server.QueryAsync(TakeCommits));
    }

    [Fact]
    public async Task Reload_does_not_reach_the_settings_of_a_session()
    {
        (string Name, string Value)[] changes =
        [
            ("default_transaction_isolation", "serializable"), ("default_transaction_deferrable", "on"),
            ("client_min_messages", "error"), ("search_path", "public"), ("statement_timeout", "1min"), ("lock_timeout", "1h"),
            ("idle_session_timeout", "1min"), ("idle_in_transaction_session_timeout", "1h"), ("tcp_user_timeout", "1h"),
            ("tcp_keepalives_idle", "1h"), ("client_connection_check_interval", "1h"), ("enable_indexscan", "off"),
            ("enable_seqscan", "on"), ("jit", "on"), ("standard_conforming_strings", "off"),
        ];
        if (await Server.QueryAsync("SELECT current_setting('transaction_timeout', true)") != "")
            changes = [.. changes, ("transaction_timeout", "1min")];
        await WriteEverythingAsync();
        foreach (var (name, value) in changes)
        {
            object? before = await QueryAsOrleansAsync($"SHOW {name}");
            await Server.SetAsync(name, value);
            Assert.Equal((name, before), (name, await QueryAsOrleansAsync($"SHOW {name}")));
        }
        await WriteEverythingAsync();
    }

    [Theory]
    [InlineData("SYSTEM")]
    [InlineData("DATABASE postgres")]
    [InlineData("ROLE tenant")]
    public async Task Read_only_database_takes_no_write_until_it_is_writable_again(string scope)
    {
        const string orleansWrite = "DELETE FROM orleans_reminder";
        await WriteEverythingAsync();
        await SetReadOnlyAsync("on");
        if (scope != "SYSTEM")
            await EndSessionsAsync();

        // A managed service makes its old primary read-only in a switchover, so the end of its log proves nothing.
        await Assert.ThrowsAsync<LogUnavailableException>(async () => await Database.Log.AppendLock.ReadNextAsync(_tail));
        var rejected = await Assert.ThrowsAsync<LogUnavailableException>(() => Database.Log.AppendAsync(_tail, "rejected"));
        Assert.Contains("read-only", rejected.Message);
        await Assert.ThrowsAsync<LogUnavailableException>(() => Database.Silos.SendHeartbeatAsync(Guid.Empty, default));
        await Assert.ThrowsAsync<LogUnavailableException>(() => Database.Checkpoint.FlushAsync(default).AsTask());
        await Assert.ThrowsAsync<LogUnavailableException>(async () => await Database.Log.ReadTailAsync(default));
        // Last, so that no other failure closes its connection.
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => QueryAsOrleansAsync(orleansWrite));

        await SetReadOnlyAsync("off");
        await QueryAsOrleansAsync(orleansWrite);
        await WriteEverythingAsync();

        Task SetReadOnlyAsync(string value) => scope == "SYSTEM"
            ? Server.SetAsync("default_transaction_read_only", value)
            : Server.QueryAsync("BEGIN READ WRITE", $"ALTER {scope} SET default_transaction_read_only = {value}", "COMMIT");
    }

    [Fact]
    public async Task Cluster_with_a_long_name_can_be_read_in_a_read_only_database()
    {
        string name = new('n', 70);
        await using var writer = await OpenAsync(name);
        await writer.Log.AppendAsync(default, "one");
        await Server.SetAsync("default_transaction_read_only", "on");
        await using var reader = await StoreReader.OpenDatabaseAsync(Server.ConnectionString, name, default);
        Assert.Equal(["one"], (await reader.Log.ReadAsync(default, default).ToListAsync()).Texts());
    }

    [Fact]
    public async Task Warning_of_a_wraparound_fails_no_write()
    {
        await Server.SetAsync("autovacuum", "off");
        // Transaction ids wrap, so this one is 2.12 billion before the current one.
        await Server.QueryAsync("UPDATE pg_database SET datfrozenxid = '2174967296' WHERE datname = 'template1'");
        // Its lock keeps the emergency vacuum out of that database.
        await using var renaming = await HoldAsync("BEGIN; ALTER DATABASE template1 RENAME TO overdue");
        // This computes the server's limits again.
        await Server.QueryAsync("VACUUM FREEZE");

        await WriteEverythingAsync();

        Assert.Contains("must be vacuumed within", await Server.QueryAsync("SELECT txid_current()"));
        Assert.True((await Database.ExamineAsync(default)).Holders.OldestDatabase is { Name: "template1", Age: > 2_120_000_000 });
    }

    [Fact]
    public async Task Unknown_warning_is_an_unknown_outcome()
    {
        await Server.QueryAsync(
            """
            CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'unheard of'; RETURN NULL; END $$;
            CREATE TRIGGER warning AFTER INSERT ON cluster.log FOR EACH ROW EXECUTE FUNCTION warn()
            """);
        var unknown = await Assert.ThrowsAsync<LogOutcomeUnknownException>(() => Database.Log.AppendAsync(_tail, "one"));
        Assert.Contains("unheard of", unknown.Message);
    }

    // A deferred trigger runs during the commit.
    private Task RecordCommitsAsync() => Server.QueryAsync([
        "CREATE TABLE commits (setting text)",
        """
        CREATE FUNCTION record_commit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
          AS $$ BEGIN INSERT INTO public.commits VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$
        """,
        // Only rows that the checkpoint contains can be trimmed.
        "UPDATE cluster.checkpoint_state SET position = 1000",
        .. ((string[])["log", "silo", "checkpoint_state", "orleans_membership"]).Select(static table =>
            $"""
            CREATE CONSTRAINT TRIGGER recording AFTER INSERT OR UPDATE OR DELETE ON cluster.{table}
            INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION record_commit()
            """)]);

    private async Task WriteEverythingAsync()
    {
        foreach (var (takesLock, count) in ((bool, int)[])[(false, 1), (false, 3), (true, 1), (true, 3)])
        {
            var rows = LogRows.Chain(_tail, [.. Enumerable.Repeat("row", count)]);
            if (takesLock)
                await Database.Log.AppendLock.TakeAsync(_tail);
            Assert.True(await Database.Log.AppendAsync(rows, _tail));
            _tail = rows[^1].AsTail();
        }
        await Database.Checkpoint.FlushAsync(default);
        await Database.Log.TrimAllAsync(_tail.Position);
        await Database.TakeSiloGenerationAsync("cluster", 1, default);
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:2181", SiloRole.Participant, LogFormat.InitialLevel);
        await Database.Silos.RegisterAsync(silo, default);
        Assert.True(await Database.Silos.SendHeartbeatAsync(silo.Identity, default));
        await Database.Silos.LeaveAsync(silo.Identity, default);
        await Database.Silos.RegisterAsync(silo, default);
        Assert.True(await Database.Silos.RemoveAsync(Assert.Single(await Database.Silos.ReadAsync(default)), default));
    }

    private async Task<object?> QueryAsOrleansAsync(string text)
    {
        await using var connection = await Database.OrleansSource.OpenConnectionAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = text;
        return await command.ExecuteScalarAsync();
    }
}
