using System.Net;
using Coordination.Cluster.Tests.Clustering;
using Orleans.Hosting;

namespace Coordination.Cluster.Tests.Gateways;

/// <summary>Schedulers with default settings, behind proxies and while the silos change.</summary>
[Trait("Length", "long")]
public sealed class DiscoveryTests
{
    private const string StaysPut = "Coordination:Client:AllowRebalancing=false";

    private static readonly ClusterOptions s_silos = ClusterOptions.Default with { UsesDefaults = false };

    [Fact]
    public async Task Rebalance_moves_schedulers_to_an_added_silo_at_its_advertised_address()
    {
        await using var mapping = new TcpProxy(new IPEndPoint(IPAddress.Loopback, FreePort.Take()));
        await using var cluster = await PostgresCluster.StartAsync(s_silos with
        {
            Silos = 1,
            Arguments = silo => silo == 0
                ? [] : ["--gateway-address", "127.0.0.2", "--advertised-gateway-address", $"localhost:{mapping.EndPoint.Port}"],
        });
        await using var first = await Scheduler.StartAsync($"{cluster.Gateways[0]}", StaysPut);
        await using var second = await Scheduler.StartAsync($"{cluster.Gateways[0]}", StaysPut);
        await using var third = await Scheduler.StartAsync($"{cluster.Gateways[0]}", StaysPut);
        Scheduler[] all = [first, second, third];
        await ExpectLeadingAsync();

        var added = cluster.Launch();
        mapping.Redirect(new IPEndPoint(IPAddress.Parse("127.0.0.2"), cluster.Gateways[1].Port));
        await added.WaitUntilStartedAsync();
        foreach (var one in all)
            await Wait.UntilAsync(async () => (await one.ReadGatewayPortsAsync()).Contains(mapping.EndPoint.Port));
        var rebalance = await ToolRun.RunAsync(string.Join(',', cluster.EndPoints), "rebalance", "-o", "json");

        Assert.True(rebalance.ExitCode == 0, rebalance.Text + rebalance.Error);
        Assert.NotEqual(0, (int)System.Text.Json.Nodes.JsonNode.Parse(rebalance.Text)!["disconnected"]!);
        await ExpectLeadingAsync();
        Assert.Equal(0, await cluster.Silos[0].TerminateAsync(Wait.Timeout));
        await ExpectLeadingAsync();

        Task ExpectLeadingAsync() => Task.WhenAll(all.Select(static one => one.ExpectLeadingAsync()));
    }

    [Fact]
    public async Task Scheduler_behind_one_proxy_survives_a_frozen_and_a_stopping_silo()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            s_silos with { Arguments = static _ => ["--advertised-gateway-address", $"127.0.0.1:{FreePort.Take()}"] });
        await using var service = new TcpProxy(cluster.Gateways[0]);
        await using var scheduler = await Scheduler.StartAsync($"{service.EndPoint}");
        await scheduler.ExpectLeadingAsync();

        service.Redirect(cluster.Gateways[1]);
        cluster.Silos[0].Pause();
        await scheduler.ExpectLeadingAsync();
        await cluster.Silos[0].KillAsync();

        service.Redirect(cluster.Gateways[2]);
        await cluster.Silos[1].TerminateAsync(Wait.Timeout);
        await scheduler.ExpectLeadingAsync();
    }

    [Fact]
    public async Task Scheduler_keeps_leading_when_a_firewall_forgets_its_connections()
    {
        await using var firewall = new TcpProxy(new IPEndPoint(IPAddress.Loopback, FreePort.Take()));
        await using var cluster = await StandaloneCluster.StartAsync(
            s_silos with { Arguments = _ => ["--advertised-gateway-address", $"{firewall.EndPoint}"] });
        await using var known = new TcpProxy(cluster.Gateways[0]);
        firewall.Redirect(known.EndPoint);
        await using var scheduler = await Scheduler.StartAsync($"{firewall.EndPoint}");
        await scheduler.ExpectLeadingAsync();

        firewall.Redirect(cluster.Gateways[0]);
        known.Silence();

        await scheduler.ExpectLeadingAsync();
    }

    [Fact]
    public async Task Mapped_port_works_and_an_advertised_address_of_another_cluster_is_not_used()
    {
        await using var other = await StandaloneCluster.StartAsync(s_silos);
        await using var cluster = await StandaloneCluster.StartAsync(
            s_silos with { Arguments = _ => ["--advertised-gateway-address", $"{other.Gateways[0]}"] });
        await using var mapping = new TcpProxy(cluster.Gateways[0]);
        var connecting = OrleansClient.ConnectAsync(s_silos.Name, one => one.UseStaticClustering(mapping.EndPoint));
        await using (var plain = await Wait.ForAsync(connecting))
            await plain.Znode("/own").CreateAsync(new(null));
        await using var scheduler = await Scheduler.StartAsync($"{mapping.EndPoint}");
        var own = scheduler.Grains.GetGrain<Grains.IZnodeGrain>("/own");

        mapping.Refuse();
        for (int i = 0; i < 10; i++)
        {
            await Task.Delay(300);
            Assert.False(await OrleansClient.TryAsync(() => own.ExistsAsync().WaitAsync(TimeSpan.FromSeconds(1))));
        }
        mapping.Restore();

        await scheduler.ExpectLeadingAsync();
        await own.GetAsync();
    }
}
