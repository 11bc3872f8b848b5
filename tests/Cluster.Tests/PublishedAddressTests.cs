using System.Text;
using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests;

/// <summary>Client addresses in <c>/zookeeper/config</c>, with which Curator replaces its connection string.</summary>
public sealed class PublishedAddressTests
{
    [Theory]
    [ClusteredModes]
    [Trait("Length", "long")]
    public async Task Addresses_are_published_only_while_all_silos_advertise_them(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Version = new SiloVersion(null, ["--advertised-client-address", "127.0.0.1"]),
        });
        await ExpectAsync(cluster, cluster.Silos.Select(static silo => silo.HostAndPort));
        await RestartAsync(cluster.Silos[1], SiloVersion.Current);
        await ExpectAsync(cluster, []);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Ensemble_publishes_only_the_address_in_a_line()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        await ensemble.HealthyRolesAsync(0);
        await ensemble.OperateAsync(0, 0, "add", $"{ensemble.LineOf(1)};silo.example.org:2181");
        await ExpectAsync(ensemble, ["silo.example.org:2181"]);
        await RestartAsync(ensemble.Silos[1], SiloVersion.Current);
        await ensemble.HealthyRolesAsync(0);
        await ExpectAsync(ensemble, ["silo.example.org:2181"]);
        await ensemble.OperateAsync(0, 0, "add", ensemble.LineOf(1));
        await ExpectAsync(ensemble, []);
        string status = await ensemble.OperateAsync(0, 0, "status", "-o", "json");
        Assert.All(ensemble.Silos, silo => Assert.Contains(silo.HostAndPort, status, StringComparison.Ordinal));
    }

    private static async Task RestartAsync(SiloProcess silo, SiloVersion version)
    {
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        silo.Version = version;
        await silo.StartAgainAsync();
    }

    private static async Task ExpectAsync(ITestCluster cluster, IEnumerable<string> addresses)
    {
        await using var client = await cluster.ConnectAsync(0);
        string config = "";
        await Wait.UntilAsync(
            async () =>
            {
                await client.SyncAsync("/");
                config = Encoding.UTF8.GetString((await client.GetDataAsync("/zookeeper/config")).Value.Data ?? []);
                return config.Split('\n').SelectMany(static line => line.Split(';').Skip(1)).ToHashSet().SetEquals(addresses);
            },
            () => $"/zookeeper/config is\n{config}");
    }
}
