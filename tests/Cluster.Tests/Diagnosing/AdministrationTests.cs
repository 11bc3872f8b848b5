using System.Diagnostics;
using Npgsql;

namespace Coordination.Cluster.Tests.Diagnosing;

/// <summary>The administrator changes PostgreSQL while silos run.</summary>
[Trait("Length", "long")]
public sealed class AdministrationTests
{
    private static readonly ClusterOptions s_options = DiagnosedCluster.Options with { Silos = 2, ForwardsWrites = true };

    [Fact]
    public async Task Silos_report_changed_settings_and_continue_afterwards()
    {
        var database = await PostgresServer.StartAsync();
        await using var diagnosed = await DiagnosedCluster.StartAsync(
            ClusterMode.LogGrain,
            s_options with { Arguments = static silo => silo == 1 ? ["--database-assume-durable", "true"] : [] }, database);
        var cluster = diagnosed.Cluster;
        await using var owner = await cluster.ConnectAsync(0);
        Assert.True((await owner.CreateAsync("/before", null)).IsOk);

        await database.DisableFsyncAsync();
        await database.QueryAsync(
            "ALTER DATABASE postgres SET default_transaction_read_only = on",
            "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE application_name = 'coordination'");

        var found = await diagnosed.ExpectAsync(Stopwatch.StartNew(), "unsafe-database", "log-not-writable", "not-serving");
        Assert.Equal("It reports fsync=off.", (string)found["unsafe-database"]["evidence"]!);
        await Wait.UntilAsync(async () => (await diagnosed.GetAsync(1, "/metrics")).Contains("\"log-not-writable\"} 1"));
        Assert.Contains("\"unsafe-database\"} 0", await diagnosed.GetAsync(1, "/metrics"));

        await database.SetAsync("fsync", "on");
        await database.QueryAsync("BEGIN READ WRITE", "ALTER DATABASE postgres RESET default_transaction_read_only", "COMMIT");
        string writable = await database.QueryAsync("SELECT now()");

        await diagnosed.ExpectEndAsync("unsafe-database", "log-not-writable", "not-serving");
        await using var client = await cluster.ConnectAsync(1);
        Assert.True((await client.SetDataAsync("/before", [1])).IsOk);
        await Wait.UntilAsync(
            async () => await DatabaseQuery.QueryAsync<long>(
                database, $"SELECT count(*) FROM cluster.orleans_silo WHERE heard > '{writable}'") >= 2,
            "Orleans writes its heartbeats again");
        cluster.AssertAllRun();
    }

    [Fact]
    [Trait("Length", "release"), Trait("Part", "soak")]
    public async Task Open_snapshot_is_named_with_the_default_retention()
    {
        var database = await PostgresServer.StartAsync();
        await using var diagnosed = await DiagnosedCluster.StartAsync(
            ClusterMode.Postgres, ClusterOptions.LongTimeouts with { Silos = 1 }, database);
        await using var report = new NpgsqlConnection($"{database.ConnectionString};Pooling=false");
        await report.OpenAsync();
        await using var snapshot = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", report);
        await snapshot.ExecuteNonQueryAsync();
        // The silo counts the growth from its first check after a later transaction. That check also reports the setting.
        await database.QueryAsync("SELECT pg_current_xact_id()");
        await database.DisableFsyncAsync();
        await diagnosed.ExpectAsync(Stopwatch.StartNew(), "unsafe-database");
        await database.SetAsync("fsync", "on");
        await diagnosed.ExpectEndAsync("unsafe-database");
        await using var client = await diagnosed.Cluster.ConnectAsync(0);
        byte[] value = new byte[1_000_000];
        new Random(1).NextBytes(value);

        for (int write = 0; write < 300; write++)
            Assert.True((await client.SetDataAsync("/", value)).IsOk);

        var found = await diagnosed.ExpectAsync(Stopwatch.StartNew(), "blocked-vacuum");
        Assert.Contains($"a transaction of process {report.ProcessID} ", (string)found["blocked-vacuum"]["text"]!);
        await diagnosed.AssertMetricsAsync("blocked-vacuum");
        await report.CloseAsync();
        await diagnosed.ExpectEndAsync("blocked-vacuum");
    }
}
