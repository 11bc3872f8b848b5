using System.Diagnostics;
using Coordination.Cluster.Tests.Load;
using Orleans.Runtime;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>The time after which Orleans declares a silo dead, while clients of other silos write.</summary>
[Trait("Length", "long")]
public sealed class MembershipTests(ITestOutputHelper output)
{
    private const int Victim = 0;

    private static readonly TimeSpan s_minDetection = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan s_maxDetection = TimeSpan.FromSeconds(5);
    // A margin for a busy machine.
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(0.5);
    // Well below the detection time, so that a write that waits for the detection fails the test.
    private static readonly TimeSpan s_maxGap = TimeSpan.FromSeconds(ClusterSettings.IsMeasured ? 0.25 : 1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(60);

    // Two probes are missed; three would be too many.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan s_betweenPauses = TimeSpan.FromSeconds(4);
    // A longer stall of the machine can explain a dead silo.
    private static readonly TimeSpan s_maxStandstill = TimeSpan.FromSeconds(1);

    [Fact]
    public Task Paused_silo_is_declared_dead_without_delaying_writes() => FaultRounds.RunAsync(async () =>
    {
        await using var membership = await Membership.StartAsync();
        var silo = membership.Cluster.Silos[Victim];
        var noticed = await MeasureDetectionAsync(membership, () =>
        {
            silo.Pause();
            return Task.CompletedTask;
        });
        Assert.InRange(noticed, s_minDetection, s_maxDetection + s_slack);
        silo.Continue();
        Assert.Equal(1, await silo.WaitForExitAsync(s_maxWait));
        Assert.Contains("declared this silo dead", silo.Output, StringComparison.Ordinal);
    });

    [Fact]
    public Task Killed_silo_is_declared_dead_without_delaying_writes() => FaultRounds.RunAsync(async () =>
    {
        await using var membership = await Membership.StartAsync();
        var noticed = await MeasureDetectionAsync(membership, membership.Cluster.Silos[Victim].KillAsync);
        Assert.InRange(noticed, TimeSpan.Zero, s_maxDetection + s_slack);
    });

    [Fact]
    public Task Busy_or_briefly_paused_silos_are_not_declared_dead() => FaultRounds.RunAsync(async () =>
    {
        await using var membership = await Membership.StartAsync();
        var cluster = membership.Cluster;
        long began = MachineWatch.Begin();
        await using var load = await ClusterLoad.StartAsync(cluster, 8, s_timeout);
        for (int held = 0; Stopwatch.GetElapsedTime(began) < ClusterSettings.LoadDuration; held = (held + 1) % cluster.Silos.Count)
        {
            await Task.Delay(s_betweenPauses);
            await ThrowIfAnyDiedAsync(membership, began);
            cluster.Silos[held].Pause();
            await Task.Delay(s_pause);
            cluster.Silos[held].Continue();
        }
        // After this time, a pending declaration would be complete.
        await Task.Delay(s_maxDetection);
        await ThrowIfAnyDiedAsync(membership, began);
        await load.WaitUntilAllWriteAsync();
        await load.StopAsync();
        output.WriteLine(
            $"{load.Acknowledged} writes in {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s, the longest standstill of the machine "
            + $"was {MachineWatch.MaxStandstill(began).TotalMilliseconds:0} ms");
    });

    private static async Task ThrowIfAnyDiedAsync(Membership membership, long since)
    {
        var dead = await membership.DeadAsync();
        var silos = membership.Cluster.Silos;
        string[] lost = [.. Enumerable.Range(0, silos.Count).Where(number => dead.Contains(number) || silos[number].HasExited)
            .Select(number => $"silo {number} was declared dead, or has ended:\n{silos[number].Output}")];
        if (lost.Length > 0 && MachineWatch.MaxStandstill(since) >= s_maxStandstill)
            Assert.Fail($"after the machine stood still for {MachineWatch.MaxStandstill(since)}, {string.Join('\n', lost)}");
        BrokenPromiseException.ThrowUnless(lost.Length == 0, string.Join('\n', lost));
    }

    // Returns the time until the silo was declared dead.
    private async Task<TimeSpan> MeasureDetectionAsync(Membership membership, Func<Task> stopAsync)
    {
        var cluster = membership.Cluster;
        await using var client = await OrleansClient.ConnectAsync(cluster);
        await using var load = await ClusterLoad.StartAsync(cluster, 2, s_timeout, [.. cluster.EndPoints.Skip(Victim + 1)]);
        long began = MachineWatch.Begin();
        await stopAsync();
        await Wait.UntilAsync(() => membership.IsDeadAsync(Victim), s_maxWait, () => "the silo is not declared dead");
        var noticed = Stopwatch.GetElapsedTime(began);
        await load.WaitUntilAllWriteAsync();
        var gap = load.Clients.Max(one => one.MaxGapAround(began, noticed));
        output.WriteLine(
            $"dead after {noticed.TotalSeconds:0.00} s, no answer to one of {load.Clients.Count} clients elsewhere for "
            + $"{gap.TotalMilliseconds:0} ms");
        await load.StopAsync();
        Assert.All(load.Clients, one => Assert.Equal(0, one.Losses));
        Assert.InRange(gap, TimeSpan.Zero, s_maxGap);
        BrokenPromiseException.ThrowUnless((await membership.DeadAsync()).Count == 1, "a running silo was declared dead");
        await Wait.UntilAsync(
            () => ListsOneDeadSiloAsync(client), s_maxWait, () => "Orleans' clients do not know it");
        return noticed;
    }

    private static async Task<bool> ListsOneDeadSiloAsync(OrleansClient client)
    {
        try
        {
            var hosts = await client.Grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: false);
            return hosts.Values.Count(status => status == SiloStatus.Dead) == 1;
        }
        catch (Exception e) when (e is TimeoutException or OrleansException)
        {
            // The call went to the dead silo.
            return false;
        }
    }
}
