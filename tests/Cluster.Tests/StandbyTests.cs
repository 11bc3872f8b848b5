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

    private static Task<long> CountConnectionsAsync(PostgresCluster cluster) => DatabaseQuery.QueryAsync<long>(
        cluster.Database, "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'");
}
