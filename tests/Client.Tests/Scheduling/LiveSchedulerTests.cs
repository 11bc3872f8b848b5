using Coordination.Client.Tests.Scheduling.Running;

namespace Coordination.Client.Tests.Scheduling;

/// <summary>The sample as <c>dotnet run</c> starts it: a silo, three nodes and the view.</summary>
public sealed class LiveSchedulerTests
{
    [Trait("Length", "long")]
    [Theory]
    [InlineData("an Orleans client")]
    [InlineData("ZooKeeper's protocol", "--Coordination:Transport", "zookeeper")]
    public async Task Nodes_complete_runs(string connection, params string[] setting)
    {
        using var folder = new TemporaryDirectory();
        await using var view = new SampleProcess(
            "view",
            [
                "--Scheduler:Folder", folder.Path, "--Coordination:ConnectionString", $"127.0.0.1:{FreePort.Take()}",
                "--Coordination:Gateways", $"127.0.0.1:{FreePort.Take()}", .. setting,
            ]);
        await Wait.UntilAsync(
            () =>
            {
                view.CheckRuns();
                return view.Output.Contains("completed by node-", StringComparison.Ordinal);
            },
            SchedulerCluster.WaitTimeout, () => $"no run is completed over {connection}:\n{view.Output}");
        // The view stops its processes only when it is terminated.
        await view.TerminateAsync();
    }
}
