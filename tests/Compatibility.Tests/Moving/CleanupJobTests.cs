using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Jobs from ZooKeeper's time delete files by their age.</summary>
[Trait("Length", "long")]
public sealed class CleanupJobTests
{
    private static readonly DateTime _longAgo = new(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Files_of_an_open_folder_stay_young_and_the_checkpoint_keeps_its_time()
    {
        using var path = new TemporaryDirectory();
        await using var folder = DataFolder.Open(path.Path, Engine.Checkpoint.Genesis.State, Engine.Checkpoint.Genesis.Znodes());
        string[] files = Directory.GetFiles(path.Path, "*", SearchOption.AllDirectories);
        Assert.Contains(path.Combine("log.db"), files);
        Array.ForEach(files, static file => File.SetLastWriteTimeUtc(file, _longAgo));

        await Wait.UntilAsync(() => files.All(static file => File.GetLastWriteTimeUtc(file) > _longAgo));

        await Wait.UntilAsync(async () => (await folder.MeasureAsync(default)).CheckpointTime == _longAgo);
    }

    [LinuxTheory]
    [InlineData("log.db", "log.db")]
    [InlineData("*.segment", "0000000001.segment")]
    [InlineData("checkpoint.db", "checkpoint.db")]
    [InlineData("*", "log.db")]
    public async Task Deleted_file_ends_the_writes_and_a_backup_saves_the_data(string pattern, string name)
    {
        await using var silo = await SiloProcess.StartAsync(Migrate.Silo with { NeedsNewProcess = true });
        await DeleteAsync(silo, pattern, name);

        using var saved = new TemporaryDirectory();
        await RunAsync(silo, "backup", saved.Combine("backup"), "--digest", "super:secret");
        await RunAsync(silo, "restore", saved.Combine("backup"), "--data-dir", saved.Combine("data"), "--wait", "0");
        await Migrate.ExpectAsync(0, null, "export", saved.Combine("back"), "--data-dir", saved.Combine("data"));
        string snapshot = Assert.Single(Directory.GetFiles(saved.Combine("back"), "snapshot.*", SearchOption.AllDirectories));
        Assert.Contains("/later", File.ReadAllText(snapshot));
    }

    private static async Task DeleteAsync(SiloProcess silo, string pattern, string name)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.DoesNotContain("was deleted", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));
        Array.ForEach(Directory.GetFiles(silo.DataDirectory, pattern, SearchOption.AllDirectories), File.Delete);
        Assert.True((await client.CreateAsync("/later", [])).IsOk);

        await silo.ExpectOutputAsync($"{name} was deleted");
        await silo.ExpectOutputAsync("coordination backup FILE");
        await Wait.UntilAsync(async () =>
            (await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout)).Contains($"The file {name} of"));
        Assert.False((await client.CreateAsync("/rejected", [])).IsOk);
    }

    private static async Task RunAsync(SiloProcess silo, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(silo.HostAndPort, arguments);
        Assert.True(run.ExitCode == 0, run.Error);
    }
}
