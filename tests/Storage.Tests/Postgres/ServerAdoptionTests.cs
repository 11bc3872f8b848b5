using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The log skips epochs on another server, with a role that has no special rights.</summary>
[Trait("Length", "long")]
public sealed class ServerAdoptionTests : AdministeredDatabaseTest
{
    // More seconds than a test takes.
    private const int MaxSkip = 600;

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Silos_that_start_together_skip_epochs_once(int keptRows)
    {
        var kept = await Database.Log.AppendAsync(default, [.. Enumerable.Repeat("kept", keptRows)]);
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.StopFollowingAsync();
        await Database.Log.AppendAsync(kept, "lost");
        await standby.PromoteAsync();

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ => await (await OpenAsync(standby)).DisposeAsync()));

        await using var promoted = await OpenAsync(standby);
        Assert.InRange(await CountSkippedAsync(promoted, kept), 2, MaxSkip);
        Assert.Equal("2", await standby.QueryAsync("SELECT timeline FROM cluster.log_state"));
    }

    [Fact]
    public async Task Second_promotion_to_the_same_timeline_has_the_higher_zxids()
    {
        await using var second = await PostgresServer.StartStandbyAsync(Server);
        await using var third = await PostgresServer.StartStandbyAsync(Server);
        await second.PromoteAsync();
        await using var onSecond = await OpenAsync(second);
        var lost = await onSecond.Log.AppendAsync(await onSecond.Log.ReadTailAsync(default), "lost");
        await third.PromoteAsync();

        await using var onThird = await OpenAsync(third);

        Assert.True(Assert.Single(await onThird.Log.Failovers!.ReadGapsAsync(default)).Contains(lost.LastZxid + (1L << 32)));
    }

    [Fact]
    public async Task Restore_into_the_same_database_is_noticed_by_open_sessions()
    {
        var kept = await Database.Log.AppendAsync(default, "kept");
        byte[] dump = await Server.DumpAsync("cluster");
        await Database.Log.ReadTailAsync(default);
        await Database.Log.AppendAsync(kept, "lost");

        await Server.RunScriptAsync(new MemoryStream(dump));

        Assert.False(await Database.Log.AppendAsync(LogRows.After(kept, "same zxid"), kept));
        var skip = Assert.Single((await Database.Log.AppendLock.ReadNextAsync(kept)).Rows);
        Assert.InRange(await CountSkippedAsync(Database, kept), 2, MaxSkip);
        await Database.Log.AppendAsync(skip.AsTail(), "next");
    }

    [Fact]
    public async Task Skip_counts_from_the_later_of_the_stored_time_and_the_last_row()
    {
        var old = EpochRow.SkipTo(default, Zxid.FirstOf(7), DateTimeOffset.UtcNow.AddHours(-1));
        Assert.True(await Database.Log.AppendAsync(old, default));
        await Server.QueryAsync("UPDATE cluster.log_state SET served_at = now() - interval '2 hours'");
        await RestartAsync();

        // It would hide the time in which a lost history may have continued.
        Assert.False(await Database.StoreTimeAsync(default));
        Assert.InRange(await CountSkippedAsync(Database, old.AsTail()), 3600, 3600 + MaxSkip);

        var tail = await Database.Log.ReadTailAsync(default);
        var idle = EpochRow.SkipTo(tail, tail.LastZxid + (1L << 32), DateTimeOffset.UtcNow.AddHours(-1));
        Assert.True(await Database.Log.AppendAsync(idle, tail));
        await Server.QueryAsync("UPDATE cluster.log_state SET served_at = now() - interval '2 hours'");
        Assert.True(await Database.StoreTimeAsync(default));
        // A later durable commit includes the time.
        await Database.Checkpoint.FlushAsync(default);
        await RestartAsync();

        Assert.InRange(await CountSkippedAsync(Database, idle.AsTail()), 2, MaxSkip);
    }

    [Theory]
    [InlineData("UPDATE cluster.silo SET sees_small_gaps = false", 0)]
    [InlineData("ALTER TABLE cluster.log_state DROP server, DROP served_at", 1000)]
    public async Task Promotion_adds_epochs_only_to_a_log_without_a_stored_server(string change, int added)
    {
        var silo = new SiloEntry(Guid.NewGuid(), "127.0.0.1:1", SiloRole.Participant, LogFormat.InitialLevel);
        await Database.Silos.RegisterAsync(silo, default);
        Assert.Equal("t", await Server.QueryAsync("SELECT sees_small_gaps FROM cluster.silo"));
        var kept = await Database.Log.AppendAsync(default, "kept");
        await Server.QueryAsync(change);
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.PromoteAsync();

        await using var promoted = await OpenAsync(standby);

        Assert.InRange(await CountSkippedAsync(promoted, kept), added + 1, added + MaxSkip);
    }

    [Fact]
    public async Task Standby_serves_only_a_command_that_reads()
    {
        var kept = await Database.Log.AppendAsync(default, "kept");
        await using var standby = await PostgresServer.StartStandbyAsync(Server);

        var failure = await Assert.ThrowsAsync<DatabaseException>(() => OpenAsync(standby));
        Assert.Contains("the server is a read-only standby", failure.Message);
        await using var reader = await StoreReader.OpenDatabaseAsync(standby.ConnectionString, "cluster", default);
        Assert.Equal(kept, await reader.Log.ReadTailAsync(default));

        await standby.PromoteAsync();
        Assert.Equal(kept, await reader.Log.ReadTailAsync(default));
    }

    [Theory]
    [InlineData("DROP server, DROP served_at")]
    [InlineData("DROP server, DROP served_at, DROP timeline, DROP failover_gaps")]
    public async Task Upgrade_and_new_sessions_skip_nothing(string change)
    {
        var tail = await Database.Log.AppendAsync(default, "first");
        await EndSessionsAsync();
        tail = await Database.Log.AppendAsync(tail, "in a new session");

        await Server.QueryAsync($"ALTER TABLE cluster.log_state {change}");
        await RestartAsync();
        await using var upgraded = await OpenAsync("cluster");

        Assert.Equal(tail, await upgraded.Log.ReadTailAsync(default));
        Assert.Equal("1", await Server.QueryAsync("SELECT timeline FROM cluster.log_state"));
    }

    [Fact]
    public async Task Service_that_hides_its_timeline_skips_too()
    {
        await Server.QueryAsync("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_control_system FROM PUBLIC");
        var kept = await Database.Log.AppendAsync(default, "kept");
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.PromoteAsync();

        await using var promoted = await OpenAsync(standby);

        Assert.InRange(await CountSkippedAsync(promoted, kept), 2, MaxSkip);
    }

    [Fact]
    public async Task Running_silo_leaves_a_replaced_primary_for_good_but_follows_a_dump()
    {
        await using var address = new TcpProxy(Server.EndPoint);
        await using var running = await OpenThroughAsync($"{address.EndPoint}");
        var kept = await running.Log.AppendAsync(default, "kept");
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.PromoteAsync();

        // The connection for appends stays open, and its server still accepts rows.
        address.Redirect(standby.EndPoint);
        var tail = await running.Log.AppendAsync(await running.Log.ReadTailAsync(default), "on the new primary");
        Assert.Equal(kept, await Database.Log.ReadTailAsync(default));

        address.Redirect(Server.EndPoint);
        address.Cut();
        var failure = await Assert.ThrowsAsync<LogUnavailableException>(async () => await running.Log.ReadTailAsync(default));
        Assert.Contains("a primary that was replaced", failure.Message);

        await using var fresh = await PostgresServer.StartUnrelatedAsync();
        await fresh.QueryAsync("CREATE ROLE tenant LOGIN");
        await fresh.RunScriptAsync(new MemoryStream(await standby.DumpAsync("cluster")));
        address.Redirect(fresh.EndPoint);
        Assert.InRange(await CountSkippedAsync(running, tail), 2, MaxSkip);
    }

    [Fact]
    public async Task Slow_new_primary_wins_against_a_fast_old_one()
    {
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.PromoteAsync();
        await using var promoted = await OpenAsync(standby);
        var tail = await promoted.Log.AppendAsync(await promoted.Log.ReadTailAsync(default), "after the failover");
        await using var far = new TcpProxy(standby.EndPoint) { ConnectDelay = TimeSpan.FromSeconds(1.5) };

        await using var starting = await OpenThroughAsync($"{Server.EndPoint},{far.EndPoint}");

        Assert.Equal(tail, await starting.Log.ReadTailAsync(default));
    }

    // Also checks that the skip is one row, and that its gap is stored.
    private static async Task<int> CountSkippedAsync(PostgresDatabase database, LogTail kept)
    {
        var tail = await database.Log.ReadTailAsync(default);
        Assert.Equal(kept.Position + 1, tail.Position);
        Assert.Equal(new FailoverGap(kept.LastZxid, tail.LastZxid), (await database.Log.Failovers!.ReadGapsAsync(default))[^1]);
        return Zxid.EpochOf(tail.LastZxid) - Zxid.EpochOf(kept.LastZxid);
    }

    private static Task<PostgresDatabase> OpenAsync(PostgresServer server) => OpenThroughAsync($"{server.EndPoint}");

    private static Task<PostgresDatabase> OpenThroughAsync(string hosts) => PostgresDatabase.OpenAsync(
        $"Host={hosts};Username=tenant;Database=postgres", "cluster", Genesis.State, Genesis.Znodes(), default);

    private async Task RestartAsync()
    {
        await Server.KillAsync();
        await Server.StartAgainAsync();
    }
}
