using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The disk of a server in an ensemble fails.</summary>
[Trait("Length", "long")]
public sealed class EnsembleDiskTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    [SiloFact(Timeout = 240_000)]
    public async Task Server_whose_log_keeps_failing_is_replaced_as_advised()
    {
        using var disk = new FaultInjection();
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Environment = silo => silo == 2 ? disk.Environment : new Dictionary<string, string>(),
        });
        var failing = ensemble.Silos[2];
        await ensemble.OperateAsync(0, 0, "transfer", "1");
        disk.FailFlushes();
        await ensemble.CreateAsync(0, "/kept");
        Assert.Equal(1, await failing.WaitForExitAsync(s_timeout));
        string message = failing.StandardError;
        failing.LaunchAgain();
        Assert.Equal(1, await failing.WaitForExitAsync(s_timeout));

        Directory.Move(failing.DataDirectory, ensemble.PathOf("aside"));
        // The new files have other sectors.
        disk.Heal();
        failing.LaunchAgain();
        await failing.ExpectOutputAsync("had another data folder");
        await ensemble.ReplaceAsAdvisedAsync(0, message, "If a restart does not help");

        Assert.Contains("kept", await failing.ListAsync());
        await ensemble.HealthyRolesAsync(0);
    }

    [SiloFact(Timeout = 240_000)]
    public async Task Leader_waits_for_room_but_exits_after_a_failed_flush()
    {
        using var first = new FaultInjection();
        using var second = new FaultInjection();
        using var third = new FaultInjection();
        FaultInjection[] disks = [first, second, third];
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Environment = silo => disks[silo].Environment });
        await FillLeaderAsync(ensemble, disks);
        await FailLeaderAsync(ensemble, disks);
    }

    private static async Task FillLeaderAsync(EnsembleCluster ensemble, FaultInjection[] disks)
    {
        int leader = await ensemble.FindLeaderAsync();
        var full = ensemble.Silos[leader];
        await using var client = await ensemble.ConnectAsync((leader + 1) % disks.Length);
        disks[leader].FillDisk();
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/full", [1])).Error);
        await full.ExpectOutputAsync("stores no writes until there is room");
        await Wait.UntilAsync(async () => await ensemble.FindLeaderAsync() != leader);
        Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync("/full", [2])).Error);

        disks[leader].Heal();
        await ensemble.HealthyRolesAsync(leader);
        Assert.Contains("full", await full.ListAsync());
    }

    private static async Task FailLeaderAsync(EnsembleCluster ensemble, FaultInjection[] disks)
    {
        const string path = "/flush";
        int leader = await ensemble.FindLeaderAsync();
        var failing = ensemble.Silos[leader];
        await using var client = await ensemble.ConnectAsync((leader + 1) % disks.Length);
        disks[leader].FailFlushes();
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync(path, [1])).Error);
        Assert.Equal(1, await failing.WaitForExitAsync(s_timeout));
        Assert.Contains("cannot flush", failing.StandardError);
        Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync(path, [2])).Error);

        disks[leader].Heal();
        await failing.StartAgainAsync();
        await using var healed = await ensemble.ConnectAsync(leader);
        Assert.Equal([2], (await healed.GetDataAsync(path)).Value.Data!);
    }
}
