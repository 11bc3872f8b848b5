using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>What a role without special rights finds out about its database.</summary>
[Trait("Length", "long")]
public sealed class DatabaseStateTests : AdministeredDatabaseTest
{
    private const string Snapshot = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 'secret'";

    [Fact]
    public async Task Changed_settings_are_named()
    {
        Assert.True(await ExamineAsync() is { LossySettings: "", UnsafeSettings: "", VacuumSettings: "", IsReadOnly: false });
        await Server.QueryAsync(
            "ALTER TABLE cluster.znode SET UNLOGGED", "ALTER TABLE cluster.log SET (fillfactor = 90, autovacuum_enabled = false)");
        foreach (string name in (string[])["fsync", "full_page_writes", "track_activities", "autovacuum", "track_counts"])
            await Server.SetAsync(name, "off");
        foreach (string name in (string[])["zero_damaged_pages", "ignore_checksum_failure", "default_transaction_read_only"])
            await Server.SetAsync(name, "on");

        var state = await ExamineAsync();

        Assert.Equal("fsync=off, full_page_writes=off", state.LossySettings);
        Assert.Equal(
            "track_activities=off, zero_damaged_pages=on, ignore_checksum_failure=on, the unlogged table znode",
            state.UnsafeSettings);
        Assert.Equal("autovacuum=off, track_counts=off, autovacuum_enabled=off for the table log", state.VacuumSettings);
        Assert.True(state.IsReadOnly);
    }

    [Fact]
    public async Task Snapshot_is_described_as_far_as_the_rights_allow()
    {
        await using var report = await HoldAsync(Snapshot);
        string named = $"a transaction of process {report.ProcessID} (application report, role coordination, database postgres";
        Assert.Equal($"{named})", await FindCauseAsync());

        await Server.QueryAsync("GRANT pg_read_all_stats TO tenant");
        Assert.StartsWith($"{named}, begun at 20", await FindCauseAsync());

        await Server.QueryAsync("REVOKE SELECT ON pg_stat_activity, pg_database FROM PUBLIC");
        Assert.Null(await FindCauseAsync());
        await Database.Log.AppendRowsAsync(default, 10);
        await Server.QueryAsync("DELETE FROM cluster.log WHERE position < 10");
        // Sessions report their statistics when they end.
        await EndSessionsAsync();
        await Server.QueryAsync("ANALYZE cluster.log");
        Assert.Equal("something that the silo's role may not see", await FindCauseAsync());
    }

    [Fact]
    public async Task Transaction_in_another_database_counts_only_if_it_has_written()
    {
        await using var reader = await HoldAsync(Snapshot, "template1");
        Assert.Null(await FindCauseAsync());
        await using var writer = await HoldAsync("BEGIN; CREATE TABLE other ()", "template1");
        await using var later = await HoldAsync(Snapshot);
        Assert.StartsWith($"a transaction of process {writer.ProcessID} ", await FindCauseAsync());
    }

    [Fact]
    public async Task Prepared_transaction_is_named_until_it_ends()
    {
        await Server.SetAsync("max_prepared_transactions", "1");
        await Server.StopAsync();
        await Server.StartAgainAsync();
        await Server.QueryAsync("BEGIN", "CREATE TABLE other ()", "PREPARE TRANSACTION 'forgotten'");
        Assert.Equal("the prepared transaction 'forgotten'", await FindCauseAsync());
        await Server.QueryAsync("ROLLBACK PREPARED 'forgotten'");
        Assert.Null(await FindCauseAsync());
    }

    [Fact]
    public async Task Query_on_a_standby_is_named_by_its_feedback_or_its_slot()
    {
        await using var standby = await PostgresServer.StartStandbyAsync(Server);
        await using var report = new NpgsqlConnection($"{standby.ConnectionString};Pooling=false");
        await report.OpenAsync();
        await using var query = new NpgsqlCommand(Snapshot, report);
        await query.ExecuteNonQueryAsync();

        await standby.SetAsync("hot_standby_feedback", "on");
        await Wait.UntilAsync(async () => (await FindCauseAsync())?.Contains("the hot_standby_feedback of process") == true);

        await Server.QueryAsync("SELECT pg_create_physical_replication_slot('reports')");
        await standby.SetAsync("primary_slot_name", "reports");
        await Wait.UntilAsync(async () => await FindCauseAsync() == "the replication slot reports");
    }

    [Fact]
    public async Task Vacuum_that_waits_for_the_table_of_the_log_is_named()
    {
        await using var report = await HoldAsync("BEGIN; SELECT count(*) FROM cluster.log");
        await using var administrator = await HoldAsync("SELECT 1");
        await using var command = new NpgsqlCommand("VACUUM FULL cluster.log", administrator) { CommandTimeout = 120 };
        var vacuum = command.ExecuteNonQueryAsync();
        await Wait.UntilAsync(async () => await Server.QueryAsync("SELECT count(*) FROM pg_locks WHERE NOT granted") != "0");

        var failure = await Assert.ThrowsAsync<LogUnavailableException>(ExamineAsync);

        await report.CloseAsync();
        await vacuum;
        Assert.Contains($"process {administrator.ProcessID} waits for an exclusive lock", failure.Message);
        Assert.NotEqual(0, (await ExamineAsync()).LogBytes);
    }

    private async Task<DatabaseState> ExamineAsync() => await Database.ExamineAsync(default);

    // Each state follows a transaction, as it follows heartbeats.
    private async Task<string?> FindCauseAsync()
    {
        var time = new ManualTimeProvider();
        var watch = new VacuumWatch(retention: 0, time);
        await Database.Checkpoint.FlushAsync(default);
        Assert.Null(watch.Observe(await ExamineAsync()));
        time.Advance(TimeSpan.FromHours(1));
        await Database.Checkpoint.FlushAsync(default);
        return watch.Observe(await ExamineAsync())?.Cause;
    }
}
