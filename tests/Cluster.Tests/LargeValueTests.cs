using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>Large values pass through pooled buffers, which the tests' settings poison when they are returned.</summary>
[Trait("Length", "long")]
public sealed class LargeValueTests
{
    private static readonly int[] s_lengths = [0, 100, 4_095, 4_096, 9_000, 66_000, 130_000, 270_000, 1_000_000];

    [SiloTheory]
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.LogGrain)]
    public async Task Pipelined_values_of_mixed_sizes_survive_a_kill_and_a_checkpoint(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        await LargeRows.WriteUntilDigestedAsync(cluster);

        var written = await Task.WhenAll(Enumerable.Range(0, 3).Select(writer => WriteAsync(cluster, writer)));

        var silo = cluster.Silos[^1];
        await VerifyAsync();
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await VerifyAsync();
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        await silo.StartAgainAsync();
        await VerifyAsync();

        async Task VerifyAsync()
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            foreach (var (path, data) in written.SelectMany(static values => values))
            {
                var read = await client.GetDataAsync(path);
                Assert.True(data.AsSpan().SequenceEqual(read.Value.Data), $"{path} has other data");
            }
        }
    }

    private static async Task<Dictionary<string, byte[]>> WriteAsync(ITestCluster cluster, int writer)
    {
        await using var client = await cluster.ConnectAsync(writer % cluster.Silos.Count);
        var random = new Random(writer);
        var values = new Dictionary<string, byte[]>();
        var writes = new List<Task>();
        for (int i = 0; i < 40; i++)
        {
            string path = $"/large-{writer}-{random.Next(20)}";
            byte[] data = new byte[s_lengths[random.Next(s_lengths.Length)]];
            random.NextBytes(data);
            writes.Add(values.ContainsKey(path) ? client.SetDataAsync(path, data) : client.CreateAsync(path, data));
            values[path] = data;
        }
        await Task.WhenAll(writes);
        return values;
    }
}
