using Coordination.Cluster.Tests.Histories.Faults;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>Connections between silos are cut, too.</summary>
[Trait("Length", "long")]
public sealed class SiloNetworkTests(ITestOutputHelper output)
{
    [Fact]
    public Task Cluster_keeps_all_promises_when_silos_lose_each_other() => HistoryRounds.RunClustersAsync(
        output, maxFault => ClusterServers.StartWithSiloNetworksAsync(HistoryRounds.Tick, maxFault));

    [Fact]
    public Task Ensemble_keeps_all_promises() => HistoryRounds.RunAsync(
        output, static settings => EnsembleServers.StartAsync(HistoryRounds.Tick, settings.MaxFaultDuration), clients: 9,
        static _ => TimeSpan.FromMinutes(2));
}
