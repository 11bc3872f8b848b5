using Coordination.Cluster.Tests.Histories.Faults;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>Clients record their requests and responses while servers fail. The record has to match the log.</summary>
/// <remarks>COORDINATION_HISTORY_SECONDS is the duration of each test, COORDINATION_HISTORY_SEED the first seed, and
/// COORDINATION_HISTORY_FAULT_SECONDS the maximum duration of a fault in a cluster. A seed repeats the requests and the faults, but
/// not their timing.</remarks>
[Trait("Length", "long")]
public sealed class HistoryTests(ITestOutputHelper output)
{
    [Fact]
    public Task Single_silo_keeps_all_promises() => HistoryRounds.RunAsync(
        output, async _ => await SingleServer.StartAsync(HistoryRounds.Tick), clients: 6, _ => TimeSpan.FromSeconds(12));

    [Fact]
    public Task Cluster_keeps_all_promises() => HistoryRounds.RunClustersAsync(
        output, maxFault => ClusterServers.StartAsync(HistoryRounds.Tick, maxFault));

    [Fact]
    public Task Cluster_keeps_all_promises_when_its_database_is_replaced() => HistoryRounds.RunClustersAsync(
        output, maxFault => ClusterServers.StartForReplacementAsync(HistoryRounds.Tick, maxFault));

    [Fact]
    public Task Cluster_keeps_all_promises_during_an_upgrade() => HistoryRounds.RunClustersAsync(
        output, maxFault => ClusterServers.StartOlderAsync(HistoryRounds.Tick, maxFault));
}
