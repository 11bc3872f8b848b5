using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>Disks of an ensemble that tear or lose what was not flushed, or that stall.</summary>
[Trait("Length", "long")]
public sealed class PowerFailureTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Power_failures_of_all_servers_lose_no_acknowledged_write()
    {
        output.WriteLine($"COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}");
        var random = new Random(ClusterSettings.Seed);
        await using var ensemble = new EnsembleCluster(EnsembleChecks.TrimmingExceptFounder);
        var folders = new FlushedFolders(ensemble);
        for (int silo = 0; silo < 3; silo++)
            ensemble.Launch();
        // The first failure hits the founding.
        await FailSoonAsync();
        await using var load = await WriteLoad.StartAsync(ensemble, new LoadOptions { SessionTimeout = TimeSpan.FromSeconds(30) });
        for (int failure = 1; failure <= ClusterSettings.Kills; failure++)
        {
            // The others hit an election, or the start.
            if (failure % 4 != 0)
                await load.WaitUntilAllWriteAsync();
            await FailSoonAsync();
        }
        output.WriteLine(await load.VerifyAsync());

        async Task FailSoonAsync()
        {
            await Task.Delay(random.Next(2000));
            ensemble.AssertAllRun();
            await LosePowerAsync(ensemble, folders);
        }
    }

    // Shows that the test above can fail.
    [Fact]
    public async Task Power_failure_loses_writes_if_disks_ignore_flushes()
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        await ensemble.CreateAsync(0, "/flushed");
        for (int silo = 0; silo < 3; silo++)
            folders.IgnoreFlushes(silo);
        await ensemble.CreateAsync(0, "/ignored");
        await LosePowerAsync(ensemble, folders, chance: 0);
        Assert.Equal(["flushed", "zookeeper"], (await ensemble.Silos[0].ListAsync()).Order());
    }

    [Fact]
    public async Task Leader_with_a_stalled_disk_is_replaced()
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        var folders = new FlushedFolders(ensemble);
        await ensemble.StartAllAsync();
        await using var load = await WriteLoad.StartAsync(ensemble);
        int leader = await ensemble.FindLeaderAsync();
        folders.Stall(leader);
        await Wait.UntilAsync(
            async () => await ensemble.TryFindLeaderAsync(silo => silo != leader) is not null, () => ensemble.Output);
        await load.WaitUntilAllWriteAsync();
        folders.Resume(leader);
        output.WriteLine(await load.VerifyAsync());
    }

    private static async Task LosePowerAsync(EnsembleCluster ensemble, FlushedFolders folders, double? chance = null)
    {
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        foreach (var (index, silo) in ensemble.Silos.Index())
        {
            folders.LosePower(index, chance);
            silo.LaunchAgain();
        }
    }
}
