using System.Net;
using System.Net.Sockets;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Hosting.Switching;
using Coordination.Migration;
using Coordination.Migration.Switching;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>A silo compares its settings with the folder of server 1 of an ensemble, before it locks anything.</summary>
public sealed class SwitchCheckTests : IDisposable
{
    private const string Alone = "would serve alone";
    private const string Three = "server.1=127.0.0.1:2881:3881\nserver.2=127.0.0.1:2882:3882\nserver.3=127.0.0.1:2883:3883\n";

    private static readonly string[] s_acceptData = ["--zoo-cfg-accept-data", "true"];

    private readonly TemporaryDirectory _folder = new();
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();
    private readonly Dictionary<string, string> _variables = new() { ["COORDINATION_REPLACE_ZOOKEEPER"] = "true" };
    private readonly string _log;

    public SwitchCheckTests()
    {
        _files.WriteSnapshot(new ModelServer());
        _server.Create("/a");
        _log = _files.WriteLog(_server.Transactions);
        File.WriteAllText(EpochFile, "1");
        WriteId(1);
    }

    private string EpochFile => Path.Combine(_files.VersionFolder, "currentEpoch");

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(1, "true")]
    [InlineData(1, "false")]
    [InlineData(3, "true")]
    public void Member_serves_alone_with_the_default_of_an_image_only_if_its_id_is_confirmed(int id, string standaloneEnabled)
    {
        WriteId(id);
        _variables["ZOO_DATA_DIR"] = _variables["ZOO_DATA_LOG_DIR"] = _files.Path.Replace('\\', '/');
        _variables["ZOO_STANDALONE_ENABLED"] = standaloneEnabled;
        _variables["ZOO_CONF_DIR"] = _folder.Combine("conf");

        Assert.EndsWith($"set --replace-alone {id}", Assert.Throws<OptionException>(() => Check([])).Message);
        Assert.Contains(Alone, Assert.Throws<OptionException>(() => Check(s_acceptData)).Message);
        _variables["COORDINATION_REPLACE_ALONE"] = "2";
        Assert.Contains(Alone, Assert.Throws<OptionException>(() => Check([])).Message);
        _variables["COORDINATION_REPLACE_ALONE"] = $"{id}";
        Assert.Equal(SwitchStart.TakePart, Check([]).Start);

        _variables.Remove("COORDINATION_REPLACE_ALONE");
        _variables["ZOO_SERVERS"] = $"server.{id}=localhost:2888:3888;2181";
        Assert.Equal(SwitchStart.TakePart, Check([]).Start);
    }

    [Fact]
    public void Member_serves_alone_only_if_its_zoo_cfg_lists_just_this_server()
    {
        Assert.Contains("lists no servers", Assert.Throws<OptionException>(() => CheckFile("")).Message);
        Assert.Contains("only server 2", Assert.Throws<OptionException>(() => CheckFile("server.2=localhost:1:2")).Message);
        Assert.Equal(SwitchStart.TakePart, CheckFile("server.1=localhost:1:2").Start);

        File.Delete(EpochFile);
        Assert.Equal(SwitchStart.TakePart, CheckFile("").Start);
    }

    [Fact]
    public void Member_that_an_earlier_version_has_switched_alone_starts_as_before()
    {
        var folder = new ZooKeeperLock(_files.Path, dataLogDir: null);
        folder.Store(new SwitchState(SwitchStage.Imported, "") { Lock = folder.Lock("", isSingle: true), Zxid = _server.Zxid });
        Directory.CreateDirectory(Path.Combine(_files.Path, "coordination"));
        File.WriteAllText(Path.Combine(_files.Path, "coordination", "log.db"), "the check reads no data of a standalone silo");

        Assert.Equal(SwitchStart.Join, CheckFile("").Start);
    }

    [Fact]
    public void Folder_of_another_server_is_rejected()
    {
        Assert.Equal(SwitchStart.TakePart, CheckFile(Three, "--server-id", "1").Start);
        var failure = Assert.Throws<OptionException>(() => CheckFile(Three, "--server-id", "2"));
        Assert.Contains("the folder of server 1, but this silo has the id 2", failure.Message);
    }

    [Fact]
    public void Folder_without_logs_counts_only_with_its_own_confirmation()
    {
        File.Delete(_log);

        Assert.Contains("contains no transaction log", CheckFile(Three).Problem);
        Assert.Contains("--replace-without-logs", CheckFile(Three, s_acceptData).Problem);
        _variables["COORDINATION_REPLACE_WITHOUT_LOGS"] = "true";
        Assert.Equal(SwitchStart.TakePart, CheckFile(Three).Start);
        Assert.Contains(Alone, Assert.Throws<OptionException>(() => CheckFile("")).Message);
    }

    [Fact]
    public void Folder_does_not_count_with_later_logs_than_its_dataLogDir()
    {
        string logs = Directory.CreateDirectory(Path.Combine(_folder.Path, "logs", "version-2")).FullName;
        string settings = $"{Three}dataLogDir={_folder.Combine("logs")}";
        File.Move(_log, Path.Combine(logs, Path.GetFileName(_log)));
        Assert.Null(CheckFile(settings).Problem);

        _server.Create("/b");
        _files.WriteLog(_server.Transactions[^1..]);

        Assert.Contains("is later than all logs in the dataLogDir", CheckFile(settings).Problem);
    }

    [Fact]
    public void Static_voters_of_a_snapshot_contradict_the_list_only_in_the_current_epoch()
    {
        _server.BeginEpoch(2);
        _server.Znodes["/zookeeper/config"] = new ModelZnode(0, 0) { Data = $"{Three}server.4=a:1:2\nserver.5=b:1:2" };
        _files.WriteSnapshot(_server);

        File.WriteAllText(EpochFile, "2");
        Assert.Contains("has the voters 1, 2, 3, 4, 5, but its configuration lists 1, 2, 3", CheckFile(Three).Problem);
        File.WriteAllText(EpochFile, "3");
        Assert.Null(CheckFile(Three).Problem);
    }

    [Fact]
    public void Leftover_of_an_election_with_the_same_voters_is_ignored()
    {
        File.WriteAllText(_folder.Combine("zoo.cfg.dynamic.next"), $"{Three.Replace("\n", ":participant\n")}version=100000000");
        Assert.Null(CheckFile(Three).Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Start_holds_the_client_ports_without_accepting_a_client(bool isOverridden)
    {
        int port = FreePort.Take();
        IPEndPoint[] ports = [new(IPAddress.Loopback, port), new(IPAddress.Loopback, isOverridden ? FreePort.Take() : port)];
        string file = WriteFile($"{Three}clientPortAddress=127.0.0.1\nclientPort={ports[0].Port}");
        var sources = OptionSources.Read(["--zoo-cfg", file, "--client-port", $"{ports[1].Port}"], _variables, [], _folder.Path);
        using (var mode = SiloMode.Select(new SiloSetup(SiloOptionsReader.Read(sources.Configuration)) { ZooCfg = sources.ZooCfg }))
        {
            await mode.ImportAsync(default);

            Assert.DoesNotContain(ports, SwitchTests.CanListen);
            using var client = new TcpClient();
            await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(ports[1]));
        }
        Assert.All(ports, static each => Assert.True(SwitchTests.CanListen(each)));
    }

    [Theory]
    [InlineData("log", 1, true)]
    [InlineData("snapshot", 1, true)]
    [InlineData("snapshot", 0, false)]
    public void Member_that_has_not_served_compares_its_unlocked_folder_at_each_start(string kind, int counter, bool isProof)
    {
        string own = Directory.CreateDirectory(Path.Combine(_files.Path, "coordination")).FullName;
        File.WriteAllText(Path.Combine(own, MemberFile.Name), "");
        var origin = new SwitchOrigin(_server.Zxid, Epoch: 7, ExtraSessionMilliseconds: 0);
        var state = new SwitchState(SwitchStage.Used, "1, 2, 3") { Origin = origin, AwaitsService = true };
        new LateJoinFile(own).Store(state);
        File.WriteAllText(Path.Combine(_files.VersionFolder, "log.700000001"), "damaged");
        Assert.Equal(state, CheckFile(Three).State);

        File.WriteAllText(Path.Combine(_files.VersionFolder, $"{kind}.8{counter:x8}"), "damaged");

        var failure = Record.Exception(() => CheckFile(Three));
        Assert.Equal(isProof, failure is not null);
        Assert.True(failure is null || failure.Message.Contains("written up to zxid 0x800000001"), failure?.Message);
        new LateJoinFile(own).Store(state with { AwaitsService = false });
        Assert.Equal(SwitchStart.Join, CheckFile(Three).Start);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Later_transaction_of_the_same_epoch_stops_a_member_only_before_the_service(bool awaitsService)
    {
        var folder = new ZooKeeperLock(_files.Path, dataLogDir: null);
        folder.Store(new SwitchState(SwitchStage.Used, "1, 2, 3")
        {
            Lock = folder.Lock("1, 2, 3", isSingle: false),
            Zxid = _server.Zxid,
            AwaitsService = awaitsService,
        });
        Directory.CreateDirectory(Path.Combine(_files.Path, "coordination"));
        File.WriteAllText(Path.Combine(_files.Path, "coordination", MemberFile.Name), "");
        Assert.Equal(SwitchStart.Join, CheckFile(Three).Start);

        _server.Create("/b");
        _files.WriteLog(_server.Transactions);

        var failure = Record.Exception(() => CheckFile(Three));
        Assert.Equal(awaitsService, failure is not null);
        Assert.Equal(awaitsService, failure is OptionException && failure.Message.Contains("import ZooKeeper's folders by hand"));
    }

    private void WriteId(int id) => File.WriteAllText(Path.Combine(_files.Path, "myid"), $"{id}\n");

    private string WriteFile(string settings)
    {
        string file = _folder.Combine("zoo.cfg");
        File.WriteAllText(file, $"dataDir={_files.Path}\nclientPort=2181\n{settings}\n".Replace('\\', '/'));
        return file;
    }

    private SwitchPlan CheckFile(string settings, params string[] arguments) =>
        Check(["--zoo-cfg", WriteFile(settings), .. arguments]);

    private SwitchPlan Check(string[] arguments)
    {
        string[] before = Migrate.Fingerprint(_files.Path);
        var sources = OptionSources.Read(arguments, _variables, [], _folder.Path);
        var file = sources.ZooCfg!.File;
        try
        {
            var options = ZooCfgEnsemble.Apply(file, SiloOptionsReader.Read(sources.Configuration), static _ => { });
            return SwitchCheck.Run(file, options, static folder => ServerState.Load(folder, default), default);
        }
        finally
        {
            Assert.Equal(before, Migrate.Fingerprint(_files.Path));
        }
    }
}
