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

    [LinuxFact]
    public Task Deleted_log_is_reported_and_a_backup_saves_the_data() => DeleteAndSaveAsync("log.db");

    [LinuxFact]
    public Task Deleted_segment_is_reported_and_a_backup_saves_the_data() => DeleteAndSaveAsync("0000000001.segment");

    private static async Task DeleteAndSaveAsync(string name)
    {
        await using var silo = await SiloProcess.StartAsync(Migrate.Silo with { NeedsNewProcess = true });
        await DeleteAsync(silo, name, remedy: "coordination backup FILE");

        using var saved = new TemporaryDirectory();
        await RunAsync(silo, "backup", saved.Combine("backup"), "--digest", "super:secret");
        await RunAsync(silo, "restore", saved.Combine("backup"), "--data-dir", saved.Combine("data"), "--wait", "0");
        await Migrate.ExpectAsync(0, null, "export", saved.Combine("back"), "--data-dir", saved.Combine("data"));
        string snapshot = Assert.Single(Directory.GetFiles(saved.Combine("back"), "snapshot.*", SearchOption.AllDirectories));
        Assert.Contains("/later", File.ReadAllText(snapshot));
    }

    [LinuxFact]
    public async Task Deleted_checkpoint_is_reported_and_an_export_saves_the_znodes()
    {
        await using var silo = await SiloProcess.StartAsync(Migrate.Silo with { NeedsNewProcess = true });
        await DeleteAsync(silo, "checkpoint.db", remedy: "coordination export / FILE");

        using var saved = new TemporaryDirectory();
        await RunAsync(silo, "export", "/", saved.Combine("znodes.json"));
        Assert.Contains("later", File.ReadAllText(saved.Combine("znodes.json")));
    }

    private static async Task DeleteAsync(SiloProcess silo, string name, string remedy)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.DoesNotContain("was deleted", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));
        File.Delete(Directory.GetFiles(silo.DataDirectory, name, SearchOption.AllDirectories).Single());
        Assert.True((await client.CreateAsync("/later", [])).IsOk);

        await silo.ExpectOutputAsync($"{name} was deleted");
        await silo.ExpectOutputAsync(remedy);
        await Wait.UntilAsync(async () =>
            (await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout)).Contains($"The file {name} of"));
    }

    private static async Task RunAsync(SiloProcess silo, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(silo.HostAndPort, arguments);
        Assert.True(run.ExitCode == 0, run.Error);
    }
}
