using System.Security.Cryptography;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Load;
using Coordination.Storage;

namespace Coordination.Cluster.Tests.Upgrading;

/// <summary>Version 0.4.0, which knows no value files, beside silos that have them.</summary>
[Trait("Length", "release")]
[Trait("Part", "upgrades")]
public sealed class ReleasedValueFileTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Release_shares_an_ensemble_and_opens_a_folder_only_after_the_way_back()
    {
        var released = (await ReleasedVersion.FifthAsync()).Silo;
        await using var ensemble =
            await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts.WithReferences() with { Version = released });
        await using var load = await WriteLoad.StartAsync(
            ensemble, new LoadOptions { ClientsPerSilo = 1, SessionTimeout = TimeSpan.FromSeconds(40) });
        var (silo, old) = (ensemble.Silos[1], ensemble.Silos[2]);
        await UpgradeTests.ReplaceAsync(silo, References.Silo, load);
        await References.ExpectAsync(silo);

        // After a kill, only the WAL may have the new format.
        await silo.KillAsync();
        await ExpectRejectionAsync(silo, released);
        silo.Version = References.Silo;
        await silo.StartAgainAsync();

        // The release misses more rows than the leader has in memory, so they come from value files.
        await ensemble.HealthyRolesAsync(0);
        await ensemble.OperateAsync(0, 0, "transfer", "2");
        await old.KillAsync();
        await LargeRows.WriteAsync(silo.ClientEndPoint);
        await old.StartAgainAsync();
        await load.WaitUntilAllWriteAsync();
        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        await ExpectRejectionAsync(silo, released);

        silo.Version = SiloVersion.Current;
        await silo.StartAgainAsync();
        await silo.ExpectOutputAsync("version 0.4.0 can open it");
        await silo.KillAsync();
        silo.Version = released;
        await silo.StartAgainAsync();
        output.WriteLine(await load.VerifyAsync());
        Assert.All(ensemble.Silos, static each => Assert.Empty(Directory.GetDirectories(each.DataDirectory, DamagedFiles.Name)));
    }

    [Fact]
    public async Task Release_restores_backups_of_a_log_with_references()
    {
        string tool = await ReleasedVersion.FifthToolAsync();
        var released = (await ReleasedVersion.FifthAsync()).Silo;
        using var files = new TemporaryDirectory();
        await using var ensemble = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts.WithReferences() with
        {
            Silos = 1,
            Arguments = static _ => ["--super-digest", "super:lK75jTNcA+U9vtVEw5vB51mj/w4="],
        });
        var silo = ensemble.Silos[0];
        await using var writer = await ensemble.ConnectAsync(0);
        byte[] value = RandomNumberGenerator.GetBytes(900_000);
        Assert.True((await writer.CreateAsync("/server", value)).IsOk);
        await BackUpAndRestoreAsync("server", "--servers", silo.HostAndPort, "--digest", "super:secret");
        Assert.True((await writer.CreateAsync("/folder", value)).IsOk);
        await silo.KillAsync();
        await BackUpAndRestoreAsync("folder", "--data-dir", silo.DataDirectory);

        async Task BackUpAndRestoreAsync(string name, params string[] source)
        {
            var (file, folder) = (files.Combine($"{name}.backup"), files.Combine(name));
            await References.ExpectAsync(silo);
            var backup = await EnsembleChecks.RunToolAsync(["backup", file, .. source]);
            Assert.True(backup.ExitCode == 0, backup.Output);
            var restore = BuiltProgram.StartInfo(tool);
            Array.ForEach(["restore", file, "--data-dir", folder], restore.ArgumentList.Add);
            await ClientProgram.RunAsync(restore, "dotnet-sdk-10.0", Wait.Timeout);
            await using var restored = await SiloProcess.StartAsync(new SiloOptions { Version = released, DataDirectory = folder });
            await using var reader = await RawZooKeeperClient.ConnectAsync(restored.ClientEndPoint);
            Assert.Equal(value, (await reader.GetDataAsync($"/{name}")).Value.Data);
        }
    }

    private static async Task ExpectRejectionAsync(SiloProcess silo, SiloVersion released)
    {
        // Only with this file would the release set anything aside.
        Assert.NotNull(MemberFile.Read(silo.DataDirectory));
        string[] before = HashFiles(silo.DataDirectory);
        silo.Version = released;
        silo.LaunchAgain();
        Assert.Equal(1, await silo.WaitForExitAsync(Wait.Timeout));
        Assert.Contains("has format 3 of a newer version", silo.Output);
        Assert.Equal(before, HashFiles(silo.DataDirectory));
    }

    private static string[] HashFiles(string folder) =>
    [
        .. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Order()
            .Where(static file => Path.GetFileName(file) is not ("lock" or "log.db-shm"))
            .Select(static file => $"{Path.GetFileName(file)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
    ];
}
