using System.Diagnostics;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary>Silos are killed under load, while the others continue.</summary>
[Trait("Length", "long")]
public sealed class KillTests(ITestOutputHelper output)
{
    // Far above the documented times, which bench/failover.py measures, but below the lease: no client waits for it.
    private static readonly TimeSpan s_maxMedianGap = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxGap = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(3);

    [Theory]
    [ClusteredModes(Always = true)]
    public Task Clients_write_and_keep_their_sessions_when_silos_are_killed(ClusterMode mode) =>
        Timing.RepeatOnceAsync(() => KillRepeatedlyAsync(mode, ClusterOptions.LongTimeouts));

    [Theory]
    [ClusteredModes]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public Task Kills_lose_nothing_with_slow_disks_and_links(ClusterMode mode) => Timing.RepeatOnceAsync(() => KillRepeatedlyAsync(
        mode, ClusterOptions.LongTimeouts with { FlushDelay = s_delay, RoundTrip = s_delay }));

    [Theory]
    [ClusteredModes]
    public Task Ephemerals_outlive_their_silo_until_the_session_times_out(ClusterMode mode) => Timing.RepeatOnceAsync(async () =>
    {
        var session = new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(2) };
        await using var cluster = await TestCluster.StartAsync(mode);
        await using var watching = await cluster.ConnectAsync(1);
        long began = MachineWatch.Begin();
        await using var dead = await cluster.ConnectAsync(0, session);
        await using var roaming = await cluster.ConnectAsync(0, session);
        await dead.CreateAsync("/dead", null, CreateMode.Ephemeral);
        await roaming.CreateAsync("/roaming", null, CreateMode.Ephemeral);
        await watching.SyncAsync("/");
        Assert.True((await watching.ExistsAsync("/dead", watch: true)).IsOk);
        long pinged = Stopwatch.GetTimestamp();
        await Task.WhenAll(dead.PingAsync(), roaming.PingAsync());

        long killed = Stopwatch.GetTimestamp();
        await cluster.Silos[0].KillAsync();
        await using var elsewhere = await cluster.ReconnectAsync(roaming, 2, began);
        var notification = await watching.NextNotificationAsync(Wait.Timeout);
        var (sincePing, sinceKill) = (Stopwatch.GetElapsedTime(pinged), Stopwatch.GetElapsedTime(killed));
        Assert.Equal((WatchEventType.NodeDeleted, "/dead"), (notification.Type, notification.Path));
        Assert.True(sincePing >= session.SessionTimeout, $"an ephemeral was deleted {sincePing} after its client's last ping");
        await ClientChecks.AssertKeptAsync(watching, "/roaming", elsewhere, began);
        Timing.ExpectAtMost(sinceKill, session.SessionTimeout + cluster.Options.Lease + cluster.Options.TickTime + s_slack);
    });

    private async Task KillRepeatedlyAsync(ClusterMode mode, ClusterOptions options)
    {
        await using var cluster = await TestCluster.StartAsync(mode, options);
        await using var load = await WriteLoad.StartAsync(cluster);
        var gaps = new List<TimeSpan>();
        for (int kill = 0; kill < ClusterSettings.Kills; kill++)
        {
            // The leader, or the silo with the most clients.
            int victim = (kill % 2 == 0 ? await cluster.TryFindLeaderAsync() : null)
                ?? load.Clients.GroupBy(static client => client.Silo).MaxBy(static clients => clients.Count())!.Key;
            var others = load.Clients.Where(client => client.Silo != victim).ToList();
            long killed = Stopwatch.GetTimestamp();
            await cluster.Silos[victim].KillAsync();
            await load.WaitUntilAllWriteAsync();
            var window = Stopwatch.GetElapsedTime(killed);
            gaps.Add(others.Select(client => client.MaxGapAround(killed, window)).DefaultIfEmpty().Max());
            output.WriteLine($"killed silo {victim}: one of {others.Count} other clients waited {gaps[^1].TotalMilliseconds:0} ms");
            await cluster.Silos[victim].StartAgainAsync();
        }
        output.WriteLine(await load.VerifyAsync());
        // Orleans reports a failed placement itself, so the messages about each of its attempts would only hide the others.
        Assert.DoesNotContain("Polly[", cluster.Output);
        gaps.Sort();
        Timing.ExpectAtMost(gaps[gaps.Count / 2], s_maxMedianGap);
        Timing.ExpectAtMost(gaps[^1], s_maxGap);
    }
}
