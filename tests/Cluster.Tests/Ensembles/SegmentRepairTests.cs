using Coordination.Storage.Folders;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>A server whose segment is missing or damaged receives the data of the others, or waits for the file.</summary>
[Trait("Length", "long")]
public sealed class SegmentRepairTests
{
    [Fact]
    public async Task Missing_short_and_changed_segments_are_repaired()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts with { Arguments = static _ => ["--verify-rate", "50"] });

        await DamageAsync(ensemble, victim: 2, isStopped: true, static (path, _) => File.Delete(path));
        await DamageAsync(ensemble, victim: 1, isStopped: true, static (path, offset) =>
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write);
            RandomAccess.SetLength(file, offset);
        });
        await DamageAsync(ensemble, victim: 0, isStopped: false, static (path, offset) =>
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write, share: FileShare.ReadWrite);
            RandomAccess.Write(file, "other bytes"u8, offset);
        });
    }

    [Fact]
    public async Task Servers_that_start_without_segments_serve_when_these_return()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts);
        await ensemble.CreateAsync(0, "/kept");
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.KillAsync()));
        var ids = ReadIds();
        var files = ensemble.Silos.SelectMany(static silo => DataFiles.Segments(silo.DataDirectory))
            .Select((file, number) => (Own: file, Elsewhere: ensemble.PathOf($"forgotten{number}"))).ToList();
        files.ForEach(static file => File.Move(file.Own, file.Elsewhere));

        foreach (var silo in ensemble.Silos)
            silo.LaunchAgain();
        const string advice = "stop this server, put them back, and start it";
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.ExpectOutputAsync(advice)));
        await ensemble.Silos[0].ExpectFindingAsync("not-serving", advice, "--all");
        foreach (var silo in ensemble.Silos)
            Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        files.ForEach(static file => File.Move(file.Elsewhere, file.Own));
        foreach (var silo in ensemble.Silos)
            silo.LaunchAgain();

        foreach (var silo in ensemble.Silos)
        {
            Assert.Contains("kept", await silo.ListAsync());
            Assert.False(Directory.Exists(Path.Combine(silo.DataDirectory, DamagedFiles.Name)));
        }
        Assert.Equal(ids, ReadIds());

        List<long> ReadIds() => [.. ensemble.Silos.Select(static silo => MemberFile.Read(silo.DataDirectory)!.Folder)];
    }

    private static async Task DamageAsync(EnsembleCluster ensemble, int victim, bool isStopped, Action<string, long> damage)
    {
        var silo = ensemble.Silos[victim];
        byte[] value = new byte[300_000 + (victim * 100_000)];
        new Random(victim).NextBytes(value);
        await ensemble.HealthyRolesAsync(0);
        await using (var writer = await ensemble.ConnectAsync(victim))
        {
            Assert.True((await writer.CreateAsync($"/{victim}", value)).IsOk);
        }
        // A server can answer before its own disk has the row.
        await Wait.UntilAsync(() => DataFiles.FindInLog(silo.DataDirectory, value) is not null);
        var (segment, offset) = DataFiles.FindInLog(silo.DataDirectory, value)!.Value;
        if (isStopped)
            await silo.TerminateAsync(Wait.Timeout);

        damage(segment, offset + 1000);

        if (isStopped)
            silo.LaunchAgain();
        await silo.ExpectOutputAsync(segment);
        await silo.ExpectOutputAsync("Repaired the data");
        await ensemble.HealthyRolesAsync(0);
        await silo.WaitUntilReadyAsync();
        await using var reader = await ensemble.ConnectAsync(victim);
        Assert.Equal(value, (await reader.GetDataAsync($"/{victim}")).Value.Data);
        Assert.NotEmpty(DataFiles.Segments(Path.Combine(silo.DataDirectory, DamagedFiles.Name, "1")));
    }
}
