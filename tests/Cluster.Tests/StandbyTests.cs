using System.Diagnostics;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>A database whose commits wait for a missing standby.</summary>
[Trait("Length", "long")]
public sealed class StandbyTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    /// <summary>Heartbeats are commits too, so the leases expire.</summary>
    [Fact]
    public Task Clients_are_served_only_with_the_synchronous_standby() => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions { Lease = s_lease });
        await using var load = await WriteLoad.StartAsync(cluster, new LoadOptions { SessionTimeout = s_timeout });
        await using var reader = new OutageReader(cluster.EndPoints[0]);
        await reader.WaitUntilReadAsync();

        await cluster.Database.WaitForStandbyAsync("missing");
        await Wait.UntilAsync(
            () => DatabaseQuery.QueryAsync<bool>(
                cluster.Database, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')"),
            s_maxWait, () => "no commit waits for the standby");
        // From now on, every commit waits.
        long missing = Stopwatch.GetTimestamp();
        foreach (var silo in cluster.Silos)
        {
            await Wait.UntilAsync(
                () => silo.Output.Contains("Disconnecting all clients: the lease of this silo expired", StringComparison.Ordinal),
                s_maxWait, () => $"{silo.HostAndPort} continues without heartbeats");
        }
        await Task.Delay(ClusterSettings.Outage);
        Assert.DoesNotContain(load.Clients, client => client.WasServedAfter(missing, s_lease));
        reader.AssertNotServedAfter(missing, s_lease);
        Assert.True(
            !load.Clients.Any(client => client.HasWrittenSince(missing)), "a write is acknowledged that no standby has");
        output.WriteLine($"{await CountConnectionsAsync(cluster)} connections to the database");

        await cluster.Database.WaitForStandbyAsync("");
        long back = Stopwatch.GetTimestamp();
        await load.WaitUntilAllWriteAsync();
        output.WriteLine($"all write again {Stopwatch.GetElapsedTime(back).TotalSeconds:0.0} s after the end");
        output.WriteLine(await load.VerifyAsync());
        cluster.AssertAllRun();
    });

    /// <remarks>The client's silo has the row early. An interrupted commit is visible without the standby, as guarantees.md
    /// says, so the test then expects only that the write is applied once.</remarks>
    [Theory]
    [InlineData(null)]
    [InlineData("pg_cancel_backend")]
    [InlineData("pg_terminate_backend")]
    public Task Early_row_that_waits_for_the_standby_reaches_no_client(string? interrupt) => Timing.RepeatOnceAsync(async () =>
    {
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with { ForwardsWrites = true });
        int writer = await LogGrainTerms.FindWriterAsync(cluster.Silos);
        await using var client = await cluster.ConnectAsync((writer + 1) % 3);
        await using var neighbour = await cluster.ConnectAsync((writer + 1) % 3);
        await using var atWriter = await cluster.ConnectAsync(writer);
        await using var atThird = await cluster.ConnectAsync((writer + 2) % 3);
        RawZooKeeperClient[] watchers = [neighbour, atWriter, atThird];
        Assert.True((await client.CreateAsync("/value", null)).IsOk);
        foreach (var watcher in watchers)
        {
            watcher.KeepAlive(TimeSpan.FromSeconds(1));
            Assert.True((await watcher.GetDataAsync("/value", watch: true)).IsOk);
        }
        await LogGrainTerms.FindWriterAsync(cluster.Silos);
        await cluster.Database.WaitForStandbyAsync("missing");
        await WaitForSessionAsync("wait_event = 'SyncRep'");

        var setting = client.SetDataAsync("/value", [1]);
        const string waitingAppend = "wait_event = 'SyncRep' AND query LIKE 'INSERT INTO log%'";
        await WaitForSessionAsync(waitingAppend);
        var waiting = Stopwatch.StartNew();
        await Wait.UntilAsync(() => HasQuestionTimedOut() || waiting.Elapsed > s_timeout);

        Assert.False(setting.IsCompletedSuccessfully, "a write is answered that no standby has");
        foreach (var watcher in watchers)
        {
            Assert.Equal(0, (await watcher.ExistsAsync("/value")).Value.Version);
            Assert.False(watcher.Notifications.TryPeek(out _), "a write that no standby has causes an event");
        }

        if (interrupt is not null)
            await cluster.Database.QueryAsync($"SELECT {interrupt}(pid) FROM pg_stat_activity WHERE {waitingAppend}");
        await cluster.Database.WaitForStandbyAsync("");
        foreach (var watcher in watchers)
        {
            await watcher.NextNotificationAsync(s_maxWait);
            Assert.Equal(ErrorCode.BadVersion, (await watcher.SetDataAsync("/value", [2], version: 0)).Error);
            Assert.Equal(1, (await watcher.ExistsAsync("/value")).Value.Version);
        }
        cluster.AssertAllRun();
        if (!HasQuestionTimedOut())
            throw new TimingException($"a pause has kept the row from arriving early:\n{cluster.Output}");

        bool HasQuestionTimedOut() => cluster.Database.Output.Contains("pg_advisory_xact_lock_shared", StringComparison.Ordinal);

        Task WaitForSessionAsync(string condition) => Wait.UntilAsync(
            () => DatabaseQuery.QueryAsync<bool>(
                cluster.Database, $"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE {condition})"),
            s_maxWait, () => $"no session has {condition}");
    });

    private static Task<long> CountConnectionsAsync(PostgresCluster cluster) => DatabaseQuery.QueryAsync<long>(
        cluster.Database, "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'");
}
