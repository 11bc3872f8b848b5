using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>A silo loses the connection to the other silos, but not to the database and its clients.</summary>
[Trait("Length", "long")]
public sealed class SiloNetworkTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Silo_without_connection_to_other_silos_ends() => FaultRounds.RunAsync(async () =>
    {
        await using var networks = await SiloNetworks.MakeAsync(3);
        await using var cluster = await NetworkTests.StartAsync(networks, TimeSpan.FromSeconds(5));
        await using var load = await ClusterLoad.StartAsync(cluster, 2, TimeSpan.FromSeconds(2));
        await load.WaitUntilAllWriteAsync();

        networks.CutFromSilos(0);
        Assert.Equal(1, await cluster.Silos[0].WaitForExitAsync(s_maxWait));
        Assert.Contains("declared this silo dead", cluster.Silos[0].Output, StringComparison.Ordinal);
        Assert.All(cluster.Silos.Skip(1), silo => Assert.False(silo.HasExited, silo.Output));
        await load.WaitUntilAllWriteAsync();

        networks.JoinToSilos(0);
        await cluster.Silos[0].StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
        await load.StopAsync();
        foreach (var endPoint in cluster.EndPoints)
            output.WriteLine($"{await Verification.VerifyAsync(endPoint, load)} writes at {endPoint}");
    });
}
