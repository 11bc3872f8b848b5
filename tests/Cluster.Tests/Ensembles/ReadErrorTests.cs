using Coordination.Storage.Folders;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>Servers whose intact folders cannot be read, with real processes and files.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class ReadErrorTests : IDisposable
{
    private const string Suspended = "Cannot read the data folder";

    // The ninth attempt follows after 80 election timeouts, when the errors count as lasting.
    private const int AttemptsBeyondLimit = 10;

    private readonly FaultInjection[] _disks = [new(), new(), new()];

    public void Dispose() => Array.ForEach(_disks, static disk => disk.Dispose());

    [Fact]
    public async Task Servers_keep_files_and_ids_until_the_errors_pass()
    {
        await using var ensemble = await StartAsync();
        long[] ids = FolderIds(ensemble);

        // One server, briefly.
        await SuspendAsync(ensemble, 0, FaultInjection.Checkpoint);
        await ensemble.CreateAsync(1, "/without-one");
        await HealAsync(ensemble);

        // All servers, briefly.
        await Task.WhenAll(Enumerable.Range(0, 3).Select(silo => SuspendAsync(ensemble, silo, FaultInjection.Log)));
        await HealAsync(ensemble);

        // All servers, beyond the limit. One also starts again meanwhile.
        await Task.WhenAll(
            SuspendAsync(ensemble, 0, FaultInjection.Log), SuspendAsync(ensemble, 1, FaultInjection.Segments),
            SuspendAsync(ensemble, 2, "*/@(log.db*|checkpoint.db*|member)"));
        await ensemble.Silos[2].KillAsync();
        ensemble.Silos[2].LaunchAgain();
        await ensemble.Silos[2].ExpectOutputAsync(Suspended);
        int hits = _disks[0].Hits;
        for (int attempt = 1; attempt <= AttemptsBeyondLimit; attempt++)
            await Wait.UntilAsync(() => _disks[0].Hits >= hits + attempt, () => ensemble.Output);
        await HealAsync(ensemble);

        foreach (var silo in ensemble.Silos)
        {
            Assert.Equal(["before", "without-one", "zookeeper"], (await silo.ListAsync()).Order());
            Assert.False(Directory.Exists(Path.Combine(silo.DataDirectory, DamagedFiles.Name)));
        }
        Assert.Equal(ids, FolderIds(ensemble));
    }

    [Fact]
    public async Task Lasting_errors_on_one_server_replace_its_folder()
    {
        await using var ensemble = await StartAsync();
        var failing = ensemble.Silos[0];
        long id = FolderIds(ensemble)[0];
        await SuspendAsync(ensemble, 0, FaultInjection.Log);
        await ensemble.CreateAsync(1, "/without-one");
        string aside = Path.Combine(failing.DataDirectory, DamagedFiles.Name, "1", "log.db");
        await Wait.UntilAsync(() => File.Exists(aside), TimeSpan.FromMinutes(2), () => ensemble.Output);

        // The new files have other sectors.
        await HealAsync(ensemble);
        Assert.Equal(["before", "without-one", "zookeeper"], (await failing.ListAsync()).Order());
        Assert.Contains(id, MemberFile.Read(failing.DataDirectory)!.Former);
        Assert.NotEqual(id, FolderIds(ensemble)[0]);
    }

    private static long[] FolderIds(EnsembleCluster ensemble) =>
        [.. ensemble.Silos.Select(static silo => MemberFile.Read(silo.DataDirectory)!.Folder)];

    private async Task<EnsembleCluster> StartAsync()
    {
        var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            ElectionTimeout = TimeSpan.FromMilliseconds(200),
            Arguments = static _ => ["--verify-rate", "50"],
            Environment = silo => _disks[silo].Environment,
        });
        await ensemble.CreateAsync(0, "/before");
        return ensemble;
    }

    private async Task SuspendAsync(EnsembleCluster ensemble, int silo, string files)
    {
        int before = Count();
        _disks[silo].Fail(FileCalls.Read, files);
        await Wait.UntilAsync(() => Count() > before, () => ensemble.Output);

        int Count() => ensemble.Silos[silo].Output.AsSpan().Count(Suspended);
    }

    private async Task HealAsync(EnsembleCluster ensemble)
    {
        Array.ForEach(_disks, static disk => disk.Heal());
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.WaitUntilReadyAsync()));
    }
}
