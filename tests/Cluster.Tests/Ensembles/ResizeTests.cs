namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The limits of <c>coordination ensemble resize</c>. The tests of the Helm chart grow and shrink with it.</summary>
[Trait("Length", "long")]
public sealed class ResizeTests
{
    [Fact]
    public async Task Voter_is_removed_only_while_all_that_stay_are_healthy()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        var (first, second, third) = (ensemble.LineOf(0), ensemble.LineOf(1), ensemble.LineOf(2));
        string absent = $"4=127.0.0.1:{FreePort.Take()}";
        Assert.Contains("at least one participant", await ensemble.OperateAsync(0, 2, "resize", ""));
        Assert.Contains("is not ID=HOST:PORT", await ensemble.OperateAsync(0, 2, "resize", "3"));
        Assert.Contains("no server of this ensemble", await ensemble.OperateAsync(0, 4, "resize", absent));
        Assert.Contains("server 1 is the participant", await ensemble.OperateAsync(0, 4, "resize", $"1{absent[1..]}"));

        // The successor of server 3 never starts.
        Assert.Contains(
            "gave up after 8 s: server 4 has not joined",
            await ensemble.OperateAsync(0, 4, "resize", $"{first},{second},{absent}", "--wait", "8"));
        Assert.Contains("Removed server 4", await ensemble.OperateAsync(0, 0, "resize", $"{first},{second},{third}"));
        Assert.Equal([1, 2, 3], (await ensemble.HealthyRolesAsync(0)).Keys);

        await ensemble.Silos[2].KillAsync();
        string moved = $"3{absent[1..]}";
        string[] resize = ["resize", $"{first},{second},{moved}"];
        string[] takeAddress = ["add", $"4{third[1..]}"];
        Assert.Contains("Change that with 'coordination ensemble add'", await ensemble.OperateAsync(0, 4, resize));
        Assert.Contains("If it has moved, add its new address first", await ensemble.OperateAsync(0, 4, takeAddress));
        await ensemble.OperateAsync(0, 0, "add", moved);
        await ensemble.OperateAsync(0, 0, takeAddress);
        Assert.Contains("Removed server 4", await ensemble.OperateAsync(0, 0, resize));

        await ensemble.OperateAsync(0, 0, "resize", $"{first},{second}", "--healthy");
        Assert.Equal([1, 2], (await ensemble.HealthyRolesAsync(0)).Keys);
    }
}
