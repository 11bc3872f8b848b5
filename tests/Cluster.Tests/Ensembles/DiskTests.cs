using System.Globalization;
using static Coordination.Cluster.Tests.Ensembles.EnsembleChecks;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Disks that lose what was not flushed, or that stall.</summary>
/// <remarks>COORDINATION_POWER_FAILURES is the number of power failures.</remarks>
[Collection(Collection)]
[Trait("Length", "long")]
public sealed class DiskTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Power_failures_of_all_servers_lose_no_acknowledged_write()
    {
        int failures = int.Parse(
            Environment.GetEnvironmentVariable("COORDINATION_POWER_FAILURES") ?? "4", CultureInfo.InvariantCulture);
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using var ensemble = new EnsembleCluster(Patient("--log-retention", "1"));
        var folders = new FlushedFolders(ensemble);
        await folders.InstallAsync();
        for (int silo = 0; silo < 3; silo++)
            ensemble.Launch();
        await using var writers = new Writers(ensemble, dataLength: 2000);
        for (int failure = 0; failure < failures; failure++)
        {
            // The others hit the founding, an election, or the start.
            if (failure % 4 != 0)
                await writers.WaitForMoreAsync();
            await Task.Delay(random.Next(2000));
            Assert.False(ensemble.Silos.Any(static silo => silo.HasExited), ensemble.Output);
            await LosePowerAsync(ensemble, folders);
        }
        await writers.WaitForMoreAsync();
        await Rounds.RetryAsync(_ => writers.VerifyAsync(ensemble.Silos));
    }

    // Shows that the test above can fail.
    [Fact]
    public Task Power_failure_loses_writes_if_disks_ignore_flushes() => Rounds.RetryAsync(async _ =>
    {
        await using var ensemble = new EnsembleCluster(Patient());
        var folders = new FlushedFolders(ensemble);
        await folders.InstallAsync();
        await ensemble.StartAllAsync();
        await ensemble.CreateAsync(0, "/flushed");
        for (int silo = 0; silo < 3; silo++)
            folders.IgnoreFlushes(silo);
        await ensemble.CreateAsync(0, "/ignored");
        await LosePowerAsync(ensemble, folders);
        Assert.Equal(["flushed", "zookeeper"], (await ensemble.Silos[0].ListAsync()).Order());
    });

    [Fact]
    public Task Leader_with_a_stalled_disk_is_replaced() => Rounds.RetryAsync(async _ =>
    {
        await using var ensemble = new EnsembleCluster(Patient());
        var folders = new FlushedFolders(ensemble);
        await folders.InstallAsync();
        await ensemble.StartAllAsync();
        await using var writers = new Writers(ensemble);
        int leader = await ensemble.FindLeaderAsync();
        folders.Stall(leader);
        await EventuallyAsync(
            async () => await ensemble.TryFindLeaderAsync(silo => silo != leader) is not null, () => ensemble.Output);
        await writers.WaitForMoreAsync();
        folders.Resume(leader);
        await writers.VerifyAsync(ensemble.Silos);
    });

    private static async Task LosePowerAsync(EnsembleCluster ensemble, FlushedFolders folders)
    {
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        foreach (var (index, silo) in ensemble.Silos.Index())
        {
            folders.LosePower(index);
            silo.LaunchAgain();
        }
    }
}
