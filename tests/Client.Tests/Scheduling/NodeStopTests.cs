using Coordination.Client.Tests.Scheduling.Running;

namespace Coordination.Client.Tests.Scheduling;

[Trait("Length", "long")]
public sealed class NodeStopTests
{
    private const int KilledBySigterm = 128 + UnixSignal.Terminate;

    [Fact]
    public async Task Sigterm_ends_a_node_at_any_time_of_its_start()
    {
        await using var cluster = await SchedulerCluster.StartAsync(1, new ClusterSettings { Jobs = [] });
        var node = cluster.Nodes[0];
        // The delay grows by a factor, so that the signals reach each phase of the start on a slow machine, too.
        for (var delay = TimeSpan.FromMilliseconds(200); ; delay *= 1.25)
        {
            await Task.Delay(delay);
            bool hasStarted = node.Output.Contains("Application started", StringComparison.Ordinal);
            await node.TerminateAsync();
            Assert.True(node.ExitCode is 0 or KilledBySigterm, $"exit code {node.ExitCode} after {delay}:\n{node.Output}");
            if (hasStarted)
                return;
            Assert.True(delay < SchedulerCluster.WaitTimeout, $"the node does not start:\n{node.Output}");
            node.Start();
        }
    }
}
