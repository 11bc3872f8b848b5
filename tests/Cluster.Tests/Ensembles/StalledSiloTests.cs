using System.Diagnostics;
using Coordination.Cluster.Tests.Disks;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>A follower that responds to the leader, but cannot apply the log.</summary>
[Trait("Length", "long")]
public sealed class StalledSiloTests
{
    [Fact]
    public Task Dead_client_of_a_follower_whose_disk_hangs_loses_its_lock() => Timing.RepeatOnceAsync(async () =>
    {
        var options = ClusterOptions.LongTimeouts with { Lease = TimeSpan.FromSeconds(5) };
        var session = new ConnectParameters { SessionTimeout = TimeSpan.FromSeconds(8) };
        await using var ensemble = new EnsembleCluster(options);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        int leader = await ensemble.FindLeaderAsync();
        int stalled = (leader + 1) % 3;
        long began = MachineWatch.Begin();
        await using var witness = await ensemble.ConnectAsync(leader);
        await using var dead = await ensemble.ConnectAsync(stalled, session);
        await using var live = await ensemble.ConnectAsync(stalled, session);
        await live.CreateAsync("/live", null, CreateMode.Ephemeral);
        long lastSent = Stopwatch.GetTimestamp();
        await dead.CreateAsync("/dead", null, CreateMode.Ephemeral);
        await witness.SyncAsync("/");

        // The leader sends no more rows once the follower has 16 MB that it has not flushed.
        folders.Stall(stalled);
        for (int megabyte = 0; megabyte < 20; megabyte++)
            Assert.True((await witness.SetDataAsync("/", new byte[1_000_000])).IsOk);
        long stalledAt = Stopwatch.GetTimestamp();

        // The stalled silo disconnects both clients. Only the live one returns, once the others own its session.
        await ensemble.Silos[leader].ExpectOutputAsync("sessions of dead silos");
        await using var moved = await ensemble.ReconnectAsync(live, leader, began);
        moved.KeepAlive(TimeSpan.FromSeconds(1));
        await Wait.UntilAsync(async () => !(await witness.ExistsAsync("/dead")).IsOk, () => ensemble.Output);
        var (silence, sinceStall) = (Stopwatch.GetElapsedTime(lastSent), Stopwatch.GetElapsedTime(stalledAt));
        Assert.True(silence >= session.SessionTimeout, $"the session has ended after {silence}");
        await ClientChecks.AssertKeptAsync(witness, "/live", moved, began);

        folders.Resume(stalled);
        await ensemble.ExpectDeathAndRestartAsync(stalled);
        var bound = session.SessionTimeout + (2.2 * options.Lease) + options.TickTime;
        Timing.ExpectAtMost(sinceStall, bound + TimeSpan.FromSeconds(4.5));
    });
}
