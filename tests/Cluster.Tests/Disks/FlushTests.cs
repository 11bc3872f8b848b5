using System.Diagnostics;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A response waits for the flush and for the other machines. A kill cannot show that, because the kernel keeps what a
/// process has written.</summary>
[Trait("Length", "long")]
public sealed class FlushTests
{
    private const int Writes = 5;

    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(40);

    [Theory]
    [AllModes]
    public Task Every_write_waits_for_a_slow_flush(ClusterMode mode) =>
        AssertWritesAreDelayedAsync(mode, ClusterOptions.LongTimeouts with { FlushDelay = s_delay });

    [Theory]
    [ClusteredModes]
    public Task Every_write_waits_for_a_round_trip(ClusterMode mode) =>
        AssertWritesAreDelayedAsync(mode, ClusterOptions.LongTimeouts with { RoundTrip = s_delay });

    [Fact]
    public async Task Write_is_not_acknowledged_while_only_the_leader_has_flushed()
    {
        await using var ensemble = new EnsembleCluster(
            ClusterOptions.LongTimeouts with { ElectionTimeout = TimeSpan.FromSeconds(3) });
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int leader = await ensemble.FindLeaderAsync();
        int[] followers = [.. Enumerable.Range(0, ensemble.Silos.Count).Except([leader])];
        await using var client = await ensemble.ConnectAsync(leader);
        Assert.True((await client.CreateAsync("/before", null)).IsOk);

        Array.ForEach(followers, folders.Stall);
        var write = client.CreateAsync("/stalled", null);
        await Wait.UntilAsync(() => followers.Any(folders.HasStalled) || write.IsCompleted);
        await Task.WhenAny(write, Task.Delay(TimeSpan.FromSeconds(1)));
        Assert.False(write.IsCompleted, "a write was answered although no follower had flushed it");
        Array.ForEach(followers, folders.Resume);
        Assert.Equal(ErrorCode.Ok, (await write).Error);
    }

    private static async Task AssertWritesAreDelayedAsync(ClusterMode mode, ClusterOptions options)
    {
        await using var cluster = await TestCluster.StartAsync(mode, options);
        for (int silo = 0; silo < cluster.Silos.Count; silo++)
        {
            await using var client = await cluster.ConnectAsync(silo);
            for (int write = 0; write < Writes; write++)
            {
                long sent = Stopwatch.GetTimestamp();
                Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync("/", [1])).Error);
                Assert.InRange(Stopwatch.GetElapsedTime(sent), s_delay, TimeSpan.MaxValue);
            }
        }
    }
}
