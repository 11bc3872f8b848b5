using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Engine;
using Coordination.Engine.Checkpoint;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Server.Backups;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>Starts with <c>--zoo-cfg</c>, when ZooKeeper's files are incomplete or newer than the silo's data.</summary>
public sealed class OutdatedCopyTests : IDisposable
{
    private const string Outdated = "has writes up to zxid 0x100000002 that the silo's data lacks";

    private static readonly string[] s_accept = ["--zoo-cfg-accept-data", "true"];
    private static readonly string[] s_ensemble = ["--ensemble", "1=127.0.0.1:1", "--server-id", "1"];

    private readonly TemporaryDirectory _folder = new();
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();
    private string _settings = "";

    public OutdatedCopyTests()
    {
        _files.WriteSnapshot(_server);
        Write("/before");
    }

    private string Data => _folder.Combine("data");

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Copy_of_a_trial_is_rejected_after_ZooKeeper_has_written(bool isEnsemble)
    {
        await PrepareAsync();
        await CheckTrialAsync(isEnsemble ? s_ensemble : []);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Database_of_a_trial_is_rejected_after_ZooKeeper_has_written()
    {
        await using var database = await PostgresServer.StartAsync();
        string[] arguments = ["--database", database.ConnectionString];
        await PrepareAsync(arguments);
        await CheckTrialAsync(arguments);
    }

    [Fact]
    public async Task Snapshot_from_a_leader_is_a_write_but_an_election_is_none()
    {
        await PrepareAsync();
        File.WriteAllBytes(Path.Combine(_files.VersionFolder, "snapshot.200000000"), []);
        await PrepareAsync();
        _server.Create("/after");
        _files.WriteSnapshot(_server);
        await ExpectRejectedAsync(Outdated);
    }

    [Fact]
    public void Import_after_an_export_is_above_the_silos_that_continued()
    {
        var exported = DateTimeOffset.UtcNow;
        int epoch = NewLog.NextEpoch(1, exported);
        Assert.True(NewLog.EpochAfterZooKeeper(epoch, exported.AddHours(1)) > epoch + 3000);
    }

    [Fact]
    public async Task Copy_of_a_follower_is_compared_by_time()
    {
        await CreateCopyAsync(
            static (state, now) => new ServerImport(state, Zxid.FirstOf(NewLog.EpochAfterZooKeeper(1, now)), now).Content);
        await CheckTrialAsync([]);
    }

    [Fact]
    public async Task Copy_of_an_earlier_version_is_recognized_by_its_epoch()
    {
        await CreateCopyAsync(static (state, now) =>
        {
            var content = new ServerImport(state, Zxid.FirstOf(NewLog.NextEpoch(1, DateTimeOffset.UtcNow)), now).Content;
            return content with { Changes = content.Changes.Select(WithoutCounters) };
        });
        await CheckTrialAsync([]);

        static CheckpointDelta WithoutCounters(CheckpointDelta delta) =>
            Restoration.Delta(delta.Target, delta.Znodes, new Dictionary<string, long>());
    }

    [Fact]
    public async Task Copy_of_a_switch_begins_above_the_highest_epoch_and_is_recognized()
    {
        await CreateCopyAsync(static (state, now) =>
        {
            var import = ServerImport.OfSwitch(state, highestEpoch: 1_000_000, now);
            Assert.InRange(import.Content.State.Zxid, Zxid.FirstOf(1_000_001), (1L << 53) - 1);
            Assert.Empty(import.FindWarnings());
            return import.Content;
        });
        await CheckTrialAsync([]);
    }

    [Fact]
    public async Task Empty_folder_of_an_earlier_start_is_rejected_unless_it_waits_for_an_ensemble()
    {
        await DataFolder.Open(Data, Genesis.State, Genesis.Znodes()).DisposeAsync();
        await ExpectRejectedAsync("that the silo's data lacks");
        Assert.True(await PrepareAsync(s_ensemble));
        Assert.True(await PrepareAsync([.. s_ensemble, .. s_accept]));
    }

    [Fact]
    public async Task Silo_that_began_empty_is_rejected_although_it_has_written_later()
    {
        await using (var folder = DataFolder.Open(Data, Genesis.State, Genesis.Znodes()))
            Assert.True(await folder.Log.AppendAsync(EpochRow.SkipTo(default, Zxid.FirstOf(1), DateTimeOffset.MaxValue), default));
        await ExpectRejectedAsync("that the silo's data lacks");
        await PrepareAsync(s_accept);
    }

    [Fact]
    public async Task Copy_starts_after_the_files_of_ZooKeeper_were_removed()
    {
        await PrepareAsync();
        _settings = $"dataLogDir={_folder.Combine("removed")}";
        Assert.False(await PrepareAsync());
        Directory.Delete(_files.VersionFolder, recursive: true);
        Assert.False(await PrepareAsync());
    }

    [Fact]
    public async Task Empty_dataLogDir_is_rejected_unless_the_data_is_accepted()
    {
        using var logs = new ServerFiles();
        _settings = $"dataLogDir={logs.Path}";
        await ExpectRejectedAsync($"{logs.VersionFolder} contains no transaction log");
        Assert.False(DataFolder.HasData(Data));
        await PrepareAsync(s_accept);
        Assert.True(DataFolder.HasData(Data));
    }

    // The copy has the time of ZooKeeper's last write.
    private async Task CreateCopyAsync(Func<ServerState, DateTimeOffset, RestoredContent> import)
    {
        var folder = ServerFolder.Open(_files.Path, null);
        using var state = ServerState.Load(folder, default);
        await FolderRestore.RunAsync(
            Data, import(state, DateTimeOffset.FromUnixTimeMilliseconds(folder.ReadLastTransaction().Time)), default);
    }

    private async Task CheckTrialAsync(string[] arguments)
    {
        await PrepareAsync(arguments);
        Write("/after");
        await ExpectRejectedAsync(Outdated, arguments);
        await PrepareAsync([.. arguments, .. s_accept]);
    }

    private void Write(string path)
    {
        _server.Create(path);
        _files.WriteLog(_server.Transactions);
    }

    private async Task ExpectRejectedAsync(string reason, params string[] arguments)
    {
        var failure = await Assert.ThrowsAsync<OptionException>(() => PrepareAsync(arguments));
        Assert.Contains(reason, failure.Message);
        Assert.EndsWith("set --zoo-cfg-accept-data true", failure.Message);
    }

    private Task<bool> PrepareAsync(params string[] arguments)
    {
        string file = _folder.Combine("zoo.cfg");
        File.WriteAllText(file, $"dataDir={_files.Path}\n{_settings}");
        string[] folder = arguments.Contains("--database") ? [] : ["--data-dir", Data];
        var sources = OptionSources.Read(["--zoo-cfg", file, .. folder, .. arguments], new Dictionary<string, string>(), []);
        return SiloMode.Select(new SiloSetup(SiloOptionsReader.Read(sources.Configuration)) { ZooCfg = sources.ZooCfg })
            .ImportAsync(default);
    }
}
