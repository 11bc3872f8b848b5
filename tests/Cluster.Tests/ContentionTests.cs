using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

[Collection(SharedClusterCollection.Name)]
[Trait("Length", "long")]
public sealed class ContentionTests(SharedCluster shared, ITestOutputHelper output)
{
    [Theory]
    [AllModes]
    public async Task Concurrent_writes_through_all_silos_are_committed_once_in_one_order(ClusterMode mode)
    {
        await using var load = await WriteLoad.StartAsync(await shared.OfAsync(mode), new LoadOptions { ClientsPerSilo = 3 });
        await Task.Delay(ClusterSettings.LoadDuration);
        output.WriteLine(await load.VerifyAsync());
        Assert.All(load.Clients, static client => Assert.Equal(0, client.Losses));
    }
}
