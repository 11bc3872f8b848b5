using System.Diagnostics;

namespace Coordination.Cluster.Tests;

[Collection(SharedClusterCollection.Name)]
[Trait("Length", "long")]
public sealed class ReadTests(SharedCluster shared)
{
    // The silo queries the log for 100 ms. This is shorter to allow for clock errors.
    private static readonly TimeSpan s_minQueryTime = TimeSpan.FromMilliseconds(90);

    [Theory]
    [AllModes]
    public async Task Write_is_visible_at_every_silo_after_a_sync(ClusterMode mode)
    {
        var cluster = await shared.OfAsync(mode);
        foreach (var (endPoint, number) in cluster.EndPoints.Select((endPoint, number) => (endPoint, number)))
        {
            await using var writer = await RawZooKeeperClient.ConnectAsync(endPoint);
            Assert.Equal($"/from-{number}", (await writer.CreateAsync($"/from-{number}", [(byte)number])).Value);
            foreach (var other in cluster.EndPoints)
            {
                await using var reader = await RawZooKeeperClient.ConnectAsync(other);
                await reader.SyncAsync("/");
                Assert.Equal([(byte)number], (await reader.GetDataAsync($"/from-{number}")).Value.Data!);
            }
        }
    }

    /// <summary>Before a silo on PostgreSQL returns NoNode, it checks for up to 100 ms whether it has applied the whole
    /// log.</summary>
    [Theory]
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Postgres)]
    public async Task New_znode_is_found_at_every_silo_without_a_sync(ClusterMode mode)
    {
        const int rounds = 40;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        var clients = await Task.WhenAll(cluster.EndPoints.Select(silo => RawZooKeeperClient.ConnectAsync(silo)));
        for (int round = 0; round < rounds; round++)
        {
            string path = $"/made-{round}";
            var writer = clients[round % clients.Length];
            Assert.Equal(ErrorCode.Ok, (await writer.CreateAsync(path, [(byte)round])).Error);
            foreach (var reader in clients)
                Assert.Equal([(byte)round], await FindAsync(reader, path));
        }
        Assert.Equal(ErrorCode.NoNode, (await clients[0].GetDataAsync("/never-made")).Error);
        foreach (var client in clients)
            await client.DisposeAsync();
    }

    private static async Task<byte[]> FindAsync(RawZooKeeperClient reader, string path)
    {
        for (int attempt = 0; attempt < 100; attempt++)
        {
            long asked = Stopwatch.GetTimestamp();
            var reply = await reader.GetDataAsync(path);
            if (reply.Error == ErrorCode.Ok)
                return reply.Value.Data!;
            Assert.Equal(ErrorCode.NoNode, reply.Error);
            Assert.True(Stopwatch.GetElapsedTime(asked) > s_minQueryTime, $"{path} was not found, without asking long enough");
        }
        throw new TimeoutException($"{path} was never found");
    }
}
