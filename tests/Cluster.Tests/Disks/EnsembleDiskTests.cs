using Coordination.Cluster.Tests.Ensembles;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The disk of a server in an ensemble fails.</summary>
[Trait("Length", "long")]
public sealed class EnsembleDiskTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    [SiloFact(Timeout = 240_000)]
    public Task Leader_exits_and_the_others_continue() => RunAsync(hasReferences: false, "disk I/O error");

    [SiloFact(Timeout = 240_000)]
    [Trait("Length", "release")]
    [Trait("Part", "disks")]
    public Task Leader_with_references_exits_and_the_others_continue() =>
        RunAsync(hasReferences: true, "cannot flush|disk I/O error");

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

    private static async Task RunAsync(bool hasReferences, string flushError)
    {
        using var first = new FaultInjection();
        using var second = new FaultInjection();
        using var third = new FaultInjection();
        FaultInjection[] disks = [first, second, third];
        await using var ensemble = await EnsembleCluster.StartAsync(
            (ClusterOptions.LongTimeouts with { Environment = silo => disks[silo].Environment }).WithReferences(hasReferences));
        await FailLeaderAsync(ensemble, disks, static disk => disk.FillDisk(), "/full", "disk is full");
        await FailLeaderAsync(ensemble, disks, static disk => disk.FailFlushes(), "/flush", flushError);
    }

    private static async Task FailLeaderAsync(
        EnsembleCluster ensemble, FaultInjection[] disks, Action<FaultInjection> fail, string path, string cause)
    {
        int leader = await ensemble.FindLeaderAsync();
        var failing = ensemble.Silos[leader];
        await using var client = await ensemble.ConnectAsync((leader + 1) % disks.Length);
        await References.ExpectAsync(failing);
        fail(disks[leader]);
        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync(path, [1])).Error);
        Assert.Equal(1, await failing.WaitForExitAsync(s_timeout));
        Assert.Matches(cause, failing.StandardError);
        Assert.Equal(ErrorCode.Ok, (await client.SetDataAsync(path, [2])).Error);

        disks[leader].Heal();
        await failing.StartAgainAsync();
        await using var healed = await ensemble.ConnectAsync(leader);
        Assert.Equal([2], (await healed.GetDataAsync(path)).Value.Data!);
    }
}
