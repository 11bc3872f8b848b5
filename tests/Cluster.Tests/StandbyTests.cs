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

    /// <remarks>An interrupted commit is visible in the database although the standby lacks it.</remarks>
    [Theory]
    [InlineData(null)]
    [InlineData("pg_cancel_backend")]
    [InlineData("pg_terminate_backend")]
    public async Task Row_that_the_standby_lacks_reaches_no_client(string? interrupt)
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
        if (interrupt is not null)
            await cluster.Database.QueryAsync($"SELECT {interrupt}(pid) FROM pg_stat_activity WHERE {waitingAppend}");
        // Longer than the wait for a commit, and than each interval in which a silo reads the log.
        await Task.Delay(s_timeout);

        Assert.False(setting.IsCompletedSuccessfully, "a write is answered that no standby has");
        foreach (var watcher in watchers)
        {
            Assert.Equal(0, (await watcher.ExistsAsync("/value")).Value.Version);
            Assert.False(watcher.Notifications.TryPeek(out _), "a write that no standby has causes an event");
        }

        await cluster.Database.WaitForStandbyAsync("");
        foreach (var watcher in watchers)
        {
            await watcher.NextNotificationAsync(s_maxWait);
            Assert.Equal(ErrorCode.BadVersion, (await watcher.SetDataAsync("/value", [2], version: 0)).Error);
            Assert.Equal(1, (await watcher.ExistsAsync("/value")).Value.Version);
        }
        cluster.AssertAllRun();

        Task WaitForSessionAsync(string condition) => Wait.UntilAsync(
            () => DatabaseQuery.QueryAsync<bool>(
                cluster.Database, $"SELECT EXISTS (SELECT FROM pg_stat_activity WHERE {condition})"),
            s_maxWait, () => $"no session has {condition}");
    }

    /// <summary>Each turn then includes a confirmation that takes longer than the usual wait for a turn.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Busy_silo_does_not_keep_others_from_writing_with_a_distant_standby(bool forwardsWrites)
    {
        var options = ClusterOptions.LongTimeouts with { Silos = 2, ForwardsWrites = forwardsWrites };
        await using var cluster = await PostgresCluster.StartAsync(options);
        await using var standby = await PostgresServer.StartStandbyAsync(cluster.Database);
        await using var link = new TcpProxy(cluster.Database.EndPoint) { Delay = TimeSpan.FromMilliseconds(40) };
        await standby.SetAsync("primary_conninfo", $"host=127.0.0.1 port={link.EndPoint.Port} user=coordination");
        await cluster.Database.WaitForStandbyAsync("*");
        await using var busy = await cluster.ConnectAsync(0);
        await using var other = await cluster.ConnectAsync(1);
        using var stopping = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!stopping.IsCancellationRequested)
                Assert.True((await busy.SetDataAsync("/", [1])).IsOk);
        }));

        for (int write = 0; write < 10; write++)
            Assert.True((await other.SetDataAsync("/", [2]).WaitAsync(TimeSpan.FromSeconds(10))).IsOk);

        await stopping.CancelAsync();
        await load;
    }

    private static Task<long> CountConnectionsAsync(PostgresCluster cluster) => DatabaseQuery.QueryAsync<long>(
        cluster.Database, "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'");
}
