using System.Diagnostics;
using Coordination.Client;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Histories.Faults;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>History checks with Orleans clients, which have the timeouts of production.</summary>
[Trait("Length", "long")]
public sealed class GrainHistoryTests(ITestOutputHelper output)
{
    [Theory]
    [ClusteredModes]
    public async Task Orleans_clients_keep_all_promises_while_single_silos_fail(ClusterMode mode)
    {
        var started = Stopwatch.StartNew();
        int seed = ClusterSettings.Seed;
        do
        {
            output.WriteLine($"COORDINATION_CLUSTER_SEED={seed}");
            await using var cluster = await TestCluster.StartAsync(
                mode, new() { TickTime = TimeSpan.FromSeconds(2), Lease = TimeSpan.FromSeconds(10) });
            await using var orleans = await OrleansClient.ConnectAsync(
                cluster.Options.Name, one => one.UseGatewayDiscovery(cluster.Gateways));
            await using var load = await WriteLoad.StartAsync(
                cluster,
                new() { ClientsPerSilo = 1, SessionTimeout = TimeSpan.FromSeconds(40), Grains = orleans.Grains, Seed = seed });
            try
            {
                // A long check is divided into runs of five minutes, whose records fit into memory.
                using var stopping = new CancellationTokenSource(
                    TimeSpan.FromSeconds(Math.Min(ClusterSettings.HistoryDuration.TotalSeconds, 300)));
                await SingleSiloFaults.InjectAsync(cluster, load.Faults, new Random(seed++), stopping.Token);
                output.WriteLine(await load.VerifyAsync());
            }
            catch
            {
                output.WriteLine(string.Join('\n', load.Faults.Lines) + cluster.Output);
                throw;
            }
        }
        while (started.Elapsed < ClusterSettings.HistoryDuration);
    }
}
