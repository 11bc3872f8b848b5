using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Migration;
using Coordination.Migration.Files;
using Coordination.Migration.Switching;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>ZooKeeper's folder before and during a switch in place.</summary>
public sealed class ZooKeeperLockTests : IDisposable
{
    private const string Voters = "1, 2, 3";

    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();
    private readonly ZooKeeperLock _lock;

    public ZooKeeperLockTests()
    {
        _lock = new ZooKeeperLock(_files.Path, dataLogDir: null);
        _files.WriteSnapshot(new ModelServer());
        _server.Create("/a");
        _files.WriteLog(_server.Transactions);
        File.WriteAllText(PathOf("currentEpoch"), "1");
        File.WriteAllText(PathOf("acceptedEpoch"), "2");
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unlock_restores_the_files_also_after_an_interrupted_locking(bool isSingle)
    {
        string[] before = Migrate.Fingerprint(_files.Path);
        _lock.Lock(Voters, isSingle);
        Lock(SwitchStage.Locked, isSingle);
        Assert.Null(_lock.FindChange());
        Assert.Contains("/a", (await ImportedData.ReadAsync(_files.Path)).Znodes.Keys);
        using (FolderLock.Take(_files.VersionFolder))
            Assert.Contains("Stop it first", (await Migrate.ExpectAsync(1, null, "unlock", _files.Path)).Error);

        Assert.StartsWith("unlocked", (await Migrate.ExpectAsync(0, null, "unlock", _files.Path)).Text);

        Assert.Equal(before, Migrate.Fingerprint(_files.Path));
        Assert.False(_lock.Unlock());
    }

    [Theory]
    [InlineData((int)SwitchStage.Promised)]
    [InlineData((int)SwitchStage.Imported)]
    [InlineData((int)SwitchStage.Used)]
    public void Unlock_rejects_a_folder_that_may_count_for_a_service(int stage)
    {
        Lock((SwitchStage)stage);
        Assert.Contains("stays locked", Assert.Throws<IOException>(() => _lock.Unlock()).Message);
        Assert.Null(_lock.FindChange());
    }

    [Fact]
    public void Unlock_of_a_promised_folder_names_the_server_that_decides()
    {
        Lock(SwitchStage.Locked);
        _lock.Store(_lock.Read()! with { Stage = SwitchStage.Promised, Promise = new SwitchPromise(2, Lock: 1) });
        Assert.Contains("the folder of server 2", Assert.Throws<IOException>(() => _lock.Unlock()).Message);
    }

    [Fact]
    public void Both_folders_are_locked_and_the_dataDir_suffices_to_unlock_them()
    {
        using var logs = new ServerFiles();
        string log = Directory.GetFiles(_files.VersionFolder, "log.*").Single();
        File.Move(log, Path.Combine(logs.VersionFolder, Path.GetFileName(log)));
        string[] before = Migrate.Fingerprint(_files.Path, logs.Path);
        var both = new ZooKeeperLock(_files.Path, logs.Path);
        both.Store(new SwitchState(SwitchStage.Locked, Voters) { Lock = both.Lock(Voters, isSingle: false), Zxid = _server.Zxid });
        string[] locks = [PathOf(ServerFolder.LockLogName), Path.Combine(logs.VersionFolder, ServerFolder.LockLogName)];
        Array.ForEach(locks, static path => File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch));
        string stamp = both.ReadStamp();

        both.Renew();

        Assert.All(locks, static path => Assert.True(File.GetLastWriteTimeUtc(path) > DateTime.UtcNow.AddHours(-1)));
        Assert.Equal(stamp, both.ReadStamp());
        Assert.True(_lock.Unlock());
        Assert.Equal(before, Migrate.Fingerprint(_files.Path, logs.Path));
    }

    [Fact]
    public void Lock_of_version_0_6_stays_valid()
    {
        File.WriteAllText(
            PathOf("acceptedEpoch"),
            "locked, because a Coordination silo has replaced this server. To go back, run 'coordination migrate unlock' if the "
            + "switch is unfinished, and 'coordination migrate export' otherwise\n");
        File.WriteAllText(
            PathOf("coordination-switch"),
            $$"""{"state":{"stage":1,"voters":"1, 2, 3","lock":7,"zxid":{{_server.Zxid}},"epoch":1},"acceptedEpoch":"2","""
            + "\"isSingle\":false}");

        Assert.Null(_lock.FindChange());
        Assert.False(_lock.Read()!.AwaitsService);
        Assert.True(_lock.Unlock());
        Assert.Equal("2", File.ReadAllText(PathOf("acceptedEpoch")));
    }

    [Theory]
    [InlineData((int)SwitchStage.Imported, "")]
    [InlineData((int)SwitchStage.Used, "version-2")]
    public async Task Import_of_a_used_folder_needs_its_own_confirmation(int stage, string subfolder)
    {
        Lock((SwitchStage)stage);
        using var target = new TemporaryDirectory();
        string[] import = ["import", Path.Combine(_files.Path, subfolder), "--data-dir", target.Combine("data")];

        string error = (await Migrate.ExpectAsync(1, null, [.. import, "--accept-data"])).Error;

        Assert.Matches("lacks all writes since that switch.*ensemble recover.*--discard-writes-since-switch", error);
        Assert.False(Directory.Exists(target.Combine("data")));
        await Migrate.ExpectAsync(0, null, [.. import, "--discard-writes-since-switch", "--accept-loss"]);
    }

    [Fact]
    public void Deleted_lock_and_later_transaction_are_found()
    {
        Lock(SwitchStage.Locked);
        File.WriteAllText(PathOf("acceptedEpoch"), "3");
        Assert.Contains("was removed", _lock.FindChange());
        _server.Create("/b");
        _files.WriteLog(_server.Transactions);
        Assert.Contains($"has written up to zxid 0x{_server.Zxid:x}", _lock.FindChange());

        Assert.True(_lock.Unlock());
        Assert.Equal("3", File.ReadAllText(PathOf("acceptedEpoch")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("""{"state":{"stage":9,"voters":""},"acceptedEpoch":null,"isSingle":false}""")]
    public void Damaged_record_is_not_taken_for_an_unlocked_folder(string text)
    {
        File.WriteAllText(PathOf("coordination-switch"), text);
        Assert.Contains("is damaged", Assert.Throws<IOException>(() => _lock.Read()).Message);
    }

    [Fact]
    public void Empty_damaged_and_incomplete_folders_do_not_count()
    {
        Assert.Equal((_server.Zxid, null), (Survey().Zxid, Survey().Problem));
        Directory.CreateDirectory(Path.Combine(_files.Path, "logs", "version-2"));
        Assert.Contains("Check that the dataLogDir is mounted", Survey($"dataLogDir={_files.Path}/logs").Problem);
        File.WriteAllText(PathOf("currentEpoch"), "0");
        Assert.Contains("has never followed a leader", Survey().Problem);
        File.WriteAllText(PathOf("currentEpoch"), "1");
        File.WriteAllText(Directory.GetFiles(_files.VersionFolder, "log.*").Single(), "not a log of ZooKeeper");
        Assert.Contains("not a transaction log", Survey().Problem);
    }

    [Fact]
    public void Logs_without_a_snapshot_count_but_are_no_dataDir()
    {
        string data = Directory.CreateDirectory(Path.Combine(_files.Path, "data", "version-2")).Parent!.FullName;
        File.Delete(Directory.GetFiles(_files.VersionFolder, "snapshot.*").Single());
        File.Delete(PathOf("acceptedEpoch"));

        Assert.Null(Survey($"dataDir={data}\ndataLogDir={_files.Path}").Problem);
        Assert.Contains("Name ZooKeeper's dataDir", Assert.Throws<IOException>(() => _lock.Unlock()).Message);
    }

    [Fact]
    public void Folder_does_not_count_during_a_reconfig_or_with_other_voters()
    {
        string pending = Path.Combine(_files.Path, "zoo.cfg.dynamic.next");
        File.WriteAllText(pending, "");
        Assert.Contains("a reconfig of ZooKeeper is not complete", Survey().Problem);
        File.Delete(pending);

        _server.Create("/zookeeper/config", "server.1=a:1:2\nserver.2=b:1:2:participant;2181\nserver.3=c:1:2:observer\nversion=1");
        _files.WriteLog(_server.Transactions);
        Assert.Contains("has the voters 1, 2, but its configuration lists 1, 2, 3", Survey().Problem);
        Assert.Null(Survey("server.3=c:2888:3888:observer;2181").Problem);
    }

    private string PathOf(string name) => Path.Combine(_files.VersionFolder, name);

    private void Lock(SwitchStage stage, bool isSingle = false) =>
        _lock.Store(new SwitchState(stage, Voters) { Lock = _lock.Lock(Voters, isSingle), Zxid = _server.Zxid });

    private ZooKeeperSurvey Survey(string setting = "")
    {
        string path = Path.Combine(_files.Path, "zoo.cfg");
        string lines = $"dataDir={_files.Path}\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n{setting}\n";
        File.WriteAllText(path, lines.Replace('\\', '/'));
        return ZooKeeperSurvey.Read(
            ZooCfg.Read(path), default, static folder => ServerState.Load(folder, CancellationToken.None), CancellationToken.None);
    }
}
