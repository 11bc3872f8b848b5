using Coordination.Storage;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>A server whose value file is missing or damaged receives the data of the others.</summary>
[Trait("Length", "long")]
public sealed class ValueFileRepairTests
{
    [Fact]
    public async Task Missing_short_and_changed_value_files_are_repaired()
    {
        await using var ensemble = await EnsembleCluster.StartAsync(
            ClusterOptions.LongTimeouts.WithReferences() with { Arguments = static _ => ["--verify-rate", "50"] });

        await DamageAsync(ensemble, victim: 2, isKilled: true, "is missing", static (path, _) => File.Delete(path));
        await DamageAsync(ensemble, victim: 1, isKilled: true, "is truncated", static (path, offset) =>
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write);
            RandomAccess.SetLength(file, offset);
        });
        await DamageAsync(ensemble, victim: 0, isKilled: false, "does not match the checksum", static (path, offset) =>
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write, share: FileShare.ReadWrite);
            RandomAccess.Write(file, "other bytes"u8, offset);
        });
    }

    private static async Task DamageAsync(
        EnsembleCluster ensemble, int victim, bool isKilled, string cause, Action<string, long> damage)
    {
        var silo = ensemble.Silos[victim];
        byte[] value = new byte[300_000 + (victim * 100_000)];
        new Random(victim).NextBytes(value);
        await ensemble.HealthyRolesAsync(0);
        await using (var writer = await ensemble.ConnectAsync(victim))
        {
            Assert.True((await writer.CreateAsync($"/{victim}", value)).IsOk);
            // A start verifies the last 16 rows anyway.
            for (int i = 0; i < 20; i++)
                Assert.True((await writer.SetDataAsync("/", [1])).IsOk);
        }
        // A server can answer before its own disk has the row.
        await Wait.UntilAsync(() => References.Read(silo.DataDirectory).Exists(each => IsOfValue(each.Length)));
        var reference = References.Read(silo.DataDirectory).Single(each => IsOfValue(each.Length));
        if (isKilled)
            await silo.KillAsync();

        damage(Path.Combine(silo.DataDirectory, reference.File), reference.Offset + 1000);

        if (isKilled)
            silo.LaunchAgain();
        await silo.ExpectOutputAsync($"{reference.File} {cause}");
        await silo.ExpectOutputAsync("Repaired the data");
        await ensemble.HealthyRolesAsync(0);
        await silo.WaitUntilReadyAsync();
        await using var reader = await ensemble.ConnectAsync(victim);
        Assert.Equal(value, (await reader.GetDataAsync($"/{victim}")).Value.Data);
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(silo.DataDirectory, DamagedFiles.Name, "1"), "log.db-values-*"));
        await References.ExpectAsync(silo);

        bool IsOfValue(long length) => length - value.Length is > 0 and < 50_000;
    }
}
