namespace Coordination.Compatibility.Tests.Released;

/// <summary>A backup and exports that the tool of a release wrote.</summary>
[Trait("Length", "long")]
public abstract class ToolFileTests(string release)
{
    protected string Release { get; } = release;

    [Fact]
    public async Task Backup_restores_all_persistent_znodes()
    {
        using var folder = new TemporaryDirectory();
        string file = folder.Combine("backup");
        await using (var compressed = ReleasedContents.OpenFile($"{Release}/folder.backup.gz"))
        await using (var backup = File.Create(file))
            await compressed.CopyToAsync(backup);
        await RunAsync("", "verify", file);
        await RunAsync("", "restore", file, "--data-dir", folder.Combine("data"), "--wait", "0");
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = folder.Combine("data") });
        await ReleasedContents.Read($"{Release}/folder.json.gz").ExpectAsync(silo, isRestored: true);
    }

    [Theory]
    [InlineData("export.json")]
    [InlineData("export.yaml")]
    public async Task Export_is_imported(string name)
    {
        await using var silo = await SiloProcess.StartAsync();
        await RunAsync(silo.HostAndPort, "import", Path.Combine(ReleasedContents.Folder, Release, name));
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal(["timeout"], (await client.GetChildrenAsync("/taier/conf")).Value);
        Assert.Equal("6"u8.ToArray(), (await client.GetDataAsync("/taier/conf/timeout")).Value.Data);
    }

    private static async Task RunAsync(string server, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(server, arguments);
        Assert.True(run.ExitCode == 0, run.Error);
    }

    public sealed class SecondRelease() : ToolFileTests("d91c693");

    public sealed class ThirdRelease() : ToolFileTests("bb7997ad");

    public sealed class FourthRelease() : ToolFileTests("ad3b60ab");

    public sealed class FifthRelease() : ToolFileTests("d4f0b3ed");

    public sealed class SixthRelease() : WithChangeFiles("fda70cc3");

    public sealed class SeventhRelease() : WithChangeFiles("5578a7aa");

    public sealed class EighthRelease() : WithChangeFiles("e62092d6");

    public sealed class NinthRelease() : WithChangeFiles("2a6ad46c");

    public abstract class WithChangeFiles(string release) : ToolFileTests(release)
    {
        [Fact]
        public async Task Chain_of_change_files_restores_all_persistent_znodes()
        {
            using var backups = new TemporaryDirectory();
            using var folder = new TemporaryDirectory();
            await ReleasedContents.ExtractAsync($"{Release}/values-backups.tgz", backups);
            await RunAsync("", "verify", backups.Path);
            await RunAsync("", "restore", backups.Path, "--data-dir", folder.Path, "--wait", "0");
            await using var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = folder.Path });
            await ReleasedContents.Read($"{Release}/values-folder.json.gz").ExpectAsync(silo, isRestored: true);
        }
    }
}
