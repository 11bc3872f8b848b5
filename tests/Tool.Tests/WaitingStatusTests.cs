namespace Coordination.Tool.Tests;

/// <summary><c>status --all</c> while all servers of an ensemble wait.</summary>
[Trait("Length", "long")]
public sealed class WaitingStatusTests
{
    [Fact]
    public async Task Empty_server_names_the_old_folder_that_blocks_a_recovery()
    {
        const string advice = "if the folder of server 1 was recovered or restored, start server 3 with an empty one";
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        string[] addresses = [.. ensemble.Silos.Select(static silo => silo.HostAndPort)];
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        DataTesting.Expect(0, await ToolRun.RunAsync("", "ensemble", "recover", "--data-dir", ensemble.FolderOf(0), "--wait", "0"));
        Directory.Delete(ensemble.FolderOf(1), recursive: true);
        foreach (var silo in ensemble.Silos)
            silo.LaunchAgain();
        foreach (var silo in ensemble.Silos)
            await silo.ExpectOutputAsync("Answering only health checks");
        await ensemble.Silos[1].ExpectOutputAsync(advice);

        var run = await ToolRun.RunAsync(string.Join(',', addresses), "status", "--all");

        Assert.All(addresses, address => Assert.Matches($"{address} +waiting", run.Text));
        Assert.Contains("If that reason names a step, take it", run.Error);
        Assert.DoesNotContain("shown", run.Error);
    }
}
