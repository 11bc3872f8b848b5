using System.Diagnostics;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Load;
using Orleans.Hosting;

namespace Coordination.Cluster.Tests;

/// <summary>A network drops all packets between a silo and the log, its clients, or the other silos.</summary>
[Trait("Length", "long")]
public sealed class NetworkTests(ITestOutputHelper output)
{
    private static readonly LoadOptions s_load = new() { SessionTimeout = TimeSpan.FromSeconds(4) };
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(1.5);

    [Theory]
    [ClusteredModes]
    public Task Silo_without_the_log_serves_no_clients_after_its_lease(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await TestCluster.StartAsync(mode, new ClusterOptions { Networks = networks });
        await using var load = await WriteLoad.StartAsync(cluster, s_load);
        await using var reader = new OutageReader(cluster.EndPoints[0]);
        await reader.WaitUntilReadAsync();

        cluster.CutFromLog(0);
        long cut = Stopwatch.GetTimestamp();
        await Task.Delay(ClusterSettings.Outage);
        // All clients write, but not through the isolated silo.
        await load.WaitUntilAllWriteAsync();
        Assert.All(load.Clients, static client => Assert.NotEqual(0, client.Silo));
        reader.AssertNotServedAfter(cut, cluster.Options.Lease);
        var lastRead = Stopwatch.GetElapsedTime(cut, reader.LastAnswered);

        cluster.JoinToLog(0);
        await cluster.ExpectDeathAndRestartAsync(0, cause: "it has to be started again");
        output.WriteLine(await load.VerifyAsync());
        Timing.ExpectAtMost(lastRead, cluster.Options.Lease + s_slack);
    });

    [Theory]
    [ClusteredModes]
    public Task Silo_without_clients_expires_their_sessions_and_serves_again(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await TestCluster.StartAsync(
            mode, new ClusterOptions { Networks = networks, Lease = TimeSpan.FromSeconds(30) });
        await using var load = await WriteLoad.StartAsync(cluster, s_load with { SessionTimeout = TimeSpan.FromSeconds(6) });
        await using var dead = await cluster.ConnectAsync(0, new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(2) });
        await dead.CreateAsync("/dead", null, CreateMode.Ephemeral);
        await using var watching = await cluster.ConnectAsync(1);
        await watching.SyncAsync("/");
        Assert.True((await watching.ExistsAsync("/dead", watch: true)).IsOk);

        long pinged = Stopwatch.GetTimestamp();
        await dead.PingAsync();
        networks.CutFromClients(0);
        var notification = await watching.NextNotificationAsync(Wait.Timeout);
        var gone = Stopwatch.GetElapsedTime(pinged);
        Assert.Equal((WatchEventType.NodeDeleted, "/dead"), (notification.Type, notification.Path));
        Assert.True(gone >= dead.SessionTimeout, $"an ephemeral was deleted {gone} after its client's last ping");
        await load.WaitUntilAllWriteAsync();
        Assert.All(load.Clients, static client => Assert.NotEqual(0, client.Silo));

        networks.JoinToClients(0);
        output.WriteLine(await load.VerifyAsync());
        cluster.AssertAllRun();
        // The silo itself ends the session, so its lease does not matter.
        Timing.ExpectAtMost(gone, cluster.Options.Lease / 2);
    });

    /// <summary>In an ensemble, this is the loss of the log.</summary>
    [Fact]
    public Task Silo_with_the_database_but_without_other_silos_restarts_only_Orleans() => Timing.RepeatOnceAsync(async () =>
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await PostgresCluster.StartAsync(new() { Networks = networks, Lease = TimeSpan.FromSeconds(5) });
        await using var load = await WriteLoad.StartAsync(cluster, s_load);
        networks.JoinTestToSilos();
        await using var client = await cluster.ConnectAsync(0);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        networks.CutFromSilos(0);
        // By then, a restarted Orleans has had the time to vote against the others.
        await cluster.Silos[0].ExpectOutputAsync($"{ModeFaults.OrleansRestart} in 2 s");
        await load.WaitUntilAllWriteAsync();

        networks.JoinToSilos(0);
        await cluster.Silos[0].ExpectOutputAsync("Serving Orleans clients again");
        Assert.True((await client.CreateAsync("/connected", [1])).IsOk);
        await using var grains = await OrleansClient.ConnectAsync(
            cluster.Options.Name, builder => builder.UseStaticClustering(cluster.Gateways[0]));
        Assert.Equal([1], (await grains.Znode("/connected").GetAsync()).Data);
        Assert.All(cluster.Silos.Skip(1), static silo => Assert.DoesNotContain(ModeFaults.OrleansRestart, silo.Output));
        output.WriteLine(await load.VerifyAsync());
        cluster.AssertAllRun();
    });

    [Fact]
    public async Task Server_of_an_ensemble_with_blocked_Orleans_ports_keeps_its_clients()
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Networks = networks, Lease = TimeSpan.FromSeconds(10) });
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.WaitUntilStartedAsync()));
        await using var client = await ensemble.ConnectAsync(2);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        var restart = ensemble.Silos[2].ExpectOutputAsync(ModeFaults.OrleansRestart);
        await networks.FilterAsync(2, ensemble.PeerPorts, restart);
        await restart;
        await ensemble.Silos[2].ExpectOutputAsync("Serving Orleans clients again");
        Assert.True((await client.CreateAsync("/connected", [1])).IsOk);
        Assert.DoesNotContain("Starting the silo again", ensemble.Output);
    }
}
