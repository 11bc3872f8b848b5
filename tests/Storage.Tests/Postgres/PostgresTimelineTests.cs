using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Storage.Backups;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>The log skips epochs after a promotion, with a role that has no special rights.</summary>
[Trait("Length", "long")]
public sealed class PostgresTimelineTests : AdministeredDatabaseTest
{
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Silos_that_start_together_skip_epochs_once(int keptRows)
    {
        var kept = await Database.Log.AppendRowsAsync(default, keptRows);
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.StopFollowingAsync();
        await Database.Log.AppendAsync(kept, "lost");
        await standby.PromoteAsync();

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ => await (await OpenAsync(standby)).DisposeAsync()));

        await using var promoted = await OpenAsync(standby);
        long next = Zxid.FirstOf(Zxid.EpochOf(kept.LastZxid) + 1000);
        Assert.Equal(next, Assert.Single(await promoted.Log.ReadAllAsync(kept)).LastZxid);
        Assert.Equal([new FailoverGap(kept.LastZxid, next)], await promoted.Log.Failovers!.ReadGapsAsync(default));
    }

    [Fact]
    public async Task Promotion_that_no_silo_has_recorded_counts_too()
    {
        await using var second = await PostgresServer.StartStandbyAsync(Server);
        await second.PromoteAsync();
        await using var third = await PostgresServer.StartStandbyAsync(second);
        await third.StopFollowingAsync();
        await using var onSecond = await OpenAsync(second);
        var lost = await onSecond.Log.AppendAsync(await onSecond.Log.ReadTailAsync(default), "lost");
        await third.PromoteAsync();

        await using var onThird = await OpenAsync(third);
        Assert.InRange((await onThird.Log.ReadTailAsync(default)).LastZxid, lost.LastZxid + 1, 1L << 53);
    }

    [Fact]
    public async Task Connection_to_a_standby_skips_epochs_after_the_promotion()
    {
        var kept = await Database.Log.AppendAsync(default, "kept");
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await using var early = await OpenAsync(standby);
        var row = LogRows.After(kept, "next");
        await Assert.ThrowsAsync<LogUnavailableException>(async () => await early.Log.AppendAsync(row, kept));
        Assert.Equal(kept, await early.Log.ReadTailAsync(default));

        await standby.PromoteAsync();

        Assert.Equal(Zxid.EpochOf(kept.LastZxid) + 1000, Zxid.EpochOf((await early.Log.ReadTailAsync(default)).LastZxid));
        Assert.False(await early.Log.AppendAsync(row, kept));
    }

    [Fact]
    public async Task Reader_of_a_promoted_database_changes_nothing()
    {
        var kept = await Database.Log.AppendAsync(default, "kept");
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await standby.PromoteAsync();

        await using var reader = await StoreReader.OpenDatabaseAsync(standby.ConnectionString, "cluster", default);
        Assert.Equal(kept, await reader.Log.ReadTailAsync(default));
    }

    [Fact]
    public async Task Restart_and_upgrade_skip_nothing()
    {
        var tail = await Database.Log.AppendAsync(default, "first");
        await Server.KillAsync();
        await Server.StartAgainAsync();
        tail = await Database.Log.AppendAsync(tail, "after the restart");

        await Server.QueryAsync("ALTER TABLE cluster.log_state DROP timeline, DROP failover_gaps");
        await using var upgraded = await OpenAsync("cluster");

        Assert.Equal(tail, await upgraded.Log.ReadTailAsync(default));
        Assert.Equal("1", await Server.QueryAsync("SELECT timeline FROM cluster.log_state"));
    }

    [Fact]
    public async Task Service_that_hides_its_timeline_can_be_used()
    {
        await Server.QueryAsync("REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn FROM PUBLIC");

        await using var hidden = await OpenAsync("hidden");

        Assert.Equal(await hidden.Log.AppendAsync(default, "first"), await hidden.Log.ReadTailAsync(default));
    }

    private static Task<PostgresDatabase> OpenAsync(PostgresServer server) => PostgresDatabase.OpenAsync(
        $"{server.ConnectionString};Username=tenant", "cluster", Genesis.State, Genesis.Znodes(), default);
}
