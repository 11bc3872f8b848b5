using System.Net;
using System.Net.Sockets;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Migration.Switching;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary><c>migrate check</c> predicts each cause for which a real silo does not take ZooKeeper's place.</summary>
[Trait("Length", "long")]
public sealed class RehearsalTests : IDisposable
{
    private static readonly Dictionary<string, (string Error, Action<RehearsalTests> Cause)> s_causes = new()
    {
        ["invalid option"] = ("must be a number", static test => test.Set("COORDINATION_TICK_TIME", "soon")),
        ["protective setting"] = ("always accept the scheme", static test => test.Add("DigestAuthenticationProvider.enabled=no")),
        ["flag in a script"] = ("java.env", static test => test.Write("conf/java.env", "JVMFLAGS=-Dzookeeper.superUser=a")),
        ["flag of Debian"] = ("default/zookeeper", static test => test.Write("../default/zookeeper", "-Dzookeeper.superUser=a")),
        ["unread variable"] = ("SITE_FLAGS", static test => test.Set("SITE_FLAGS", "-Dzookeeper.enforce.auth.enabled=true")),
        ["lost servers"] = ("means several servers", static test => test.Set("ZOOKEEPER_SERVERS", "a:1:2;b:1:2")),
        ["missing disk"] = ("Mount its disk", static test => test.Add("datadir.autocreate=false\ndataLogDir=/nonexistent")),
        ["no data"] = ("has no data of ZooKeeper", static test => Directory.Delete(test._files.VersionFolder, recursive: true)),
        ["no log"] = ("contains no transaction log", static test => File.Delete(test._log)),
        ["gap in the logs"] = ("are missing", static test => test.SkipTransaction()),
        ["damaged log"] = ("checksum", static test => test.DamageLog()),
        ["pending reconfig"] = ("is not complete", static test => test.Write("conf/zoo.cfg.dynamic.next", "server.7=a:1:2")),
        ["member alone"] = ("would serve alone", static test => test.BeMember(listsServers: false)),
        ["other server"] = ("the folder of server 1", static test => test.BeMember().Set("COORDINATION_SERVER_ID", "2")),
        ["unlisted id"] = ("--server-id is 9", static test => test.BeMember().WriteId(9)),
        ["weights"] = ("groups and weights", static test => test.BeMember().Add("weight.1=2")),
        ["other voters"] = ("lists the voters 1,", static test => test.BeMember().Set("COORDINATION_ENSEMBLE", "1=localhost:1")),
        ["no secret"] = ("must authenticate each other", static test => test.BeMember().Add("server.4=remote.invalid:1:2")),
        ["busy client port"] = ("is in use", static test => test.Occupy(test._clientPort)),
        ["busy quorum port"] = ("cannot listen on", static test => test.BeMember().Occupy(test._quorumPort)),
        ["ZooKeeper's own folder"] = ("is ZooKeeper's folder", static test => test.Set("COORDINATION_DATA_DIR", test._files.Path)),
        ["foreign folder"] = ("neither empty nor", static test => test.BeMember().Set("COORDINATION_DATA_DIR", test._root.Path)),
        ["busy HTTP port"] = ("--http-port", static test => test.OccupyHttpPort()),
        ["same ports"] = ("and the quorum port are both", static test => test.BeMember().UseQuorumPortForOrleans()),
        ["foreign address"] = ("no such address", static test => test.UseForeignAdminAddress()),
        ["missing audit folder"] = ("--audit-file", static test => test.Audit(test._root.Combine("missing/audit.log"))),
        ["read-only audit file"] = ("--audit-file", static test => test.AuditReadOnly()),
        ["low format level"] = ("above --format-level 4", static test => test.Set("COORDINATION_FORMAT_LEVEL", "4")),
        ["high first zxid"] = ("--first-zxid", static test => test.Set("COORDINATION_FIRST_ZXID", "0x1000000000000000")),
        ["file as data folder"] = ("must be a folder", static test => test.Set("COORDINATION_DATA_DIR", test.ZooCfg)),
        ["damaged key store"] = ("cannot read the certificates", static test => test.UseDamagedKeyStore()),
        ["read-only volume"] = ("mount it for writing", static test => test.MountReadOnly()),
        ["no room"] = ("but the switch needs", static test => test.MountSmallDisk()),
        ["used folder"] = ("its data folder is empty", static test => test.Lock(SwitchStage.Imported, voters: "")),
        ["other lock"] = ("was locked with the voters", static test => test.BeMember().Lock(SwitchStage.Locked, voters: "1, 2")),
    };

    private readonly TemporaryDirectory _root = new();
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();
    private readonly int _clientPort = FreePort.Take();
    private readonly int _quorumPort = FreePort.Take();
    private readonly List<string> _variables = ["COORDINATION_GATEWAY_PORT=0", "COORDINATION_TIMEOUT=2"];
    private readonly string _log;
    private TcpListener? _other;
    private string? _mount;

    public RehearsalTests()
    {
        _files.WriteSnapshot(new ModelServer());
        _server.Create("/a", "the data");
        _server.Create("/b");
        _log = _files.WriteLog(_server.Transactions);
        Write("conf/zoo.cfg", $"dataDir={_files.Path}\nclientPort={_clientPort}\nclientPortAddress=127.0.0.1\n");
        Add("admin.enableServer=false");
    }

    public static TheoryData<string> Causes => [.. s_causes.Keys];

    private string ZooCfg => _root.Combine("etc/zookeeper/conf/zoo.cfg");

    public void Dispose()
    {
        _other?.Dispose();
        _root.Dispose();
        _files.Dispose();
    }

    [Theory]
    [MemberData(nameof(Causes))]
    public async Task Check_predicts_the_rejection(string name)
    {
        var (error, cause) = s_causes[name];
        cause(this);

        var check = await CheckAsync();
        Assert.True(check.ExitCode == 4 && check.Text.Contains(error), $"{check.ExitCode}: {check.Text}{check.Error}");

        var folder = new ZooKeeperLock(_files.Path, dataLogDir: null);
        bool wasLocked = folder.IsRecorded;
        var silo = await ServeAsync();
        Assert.True(silo.ExitCode == 1 && silo.Error.Contains(error), $"{silo.ExitCode}: {silo.Text}{silo.Error}");
        Assert.Equal(wasLocked, folder.IsRecorded);
    }

    [Fact]
    public async Task Files_that_the_silo_would_create_are_no_finding_but_an_unusable_backup_folder_is()
    {
        Audit(Path.Combine(_files.Path, "coordination", "audit.log"));
        Set("COORDINATION_BACKUP_DIR", _root.Combine("new/backups"));
        Assert.Equal("", (await CheckAsync()).Text);

        Audit(_root.Combine("audit.log"));
        Set("COORDINATION_BACKUP_DIR", Path.Combine(ZooCfg, "backups"));
        var check = await CheckAsync();

        Assert.StartsWith($"backup-dir: a silo starts, but cannot write its backups: {ZooCfg} is a file", check.Text);
        Assert.False(Path.Exists(_root.Combine("audit.log")) || Path.Exists(_root.Combine("new")));
    }

    [Fact]
    public async Task Check_predicts_the_rejection_of_an_earlier_import()
    {
        await Migrate.ExpectAsync(0, null, "import", _files.Path, "--data-dir", Path.Combine(_files.Path, "coordination"));
        _server.Create("/later");
        _files.WriteLog(_server.Transactions);
        Assert.Contains("as after a trial", (await RunAsync($"migrate check '{ZooCfg}'")).Text);
        Assert.Contains("that the silo's data lacks", (await ServeAsync()).Error);

        string member = Path.Combine(_files.Path, "coordination", MemberFile.Name);
        File.WriteAllText(member, "");
        Assert.Contains("of an ensemble. Move it aside", (await RunAsync($"migrate check '{ZooCfg}'")).Text);
        File.Delete(member);

        BeMember();
        Assert.Contains("an earlier import", (await RunAsync($"migrate check '{ZooCfg}'")).Text);
        Assert.Contains("an earlier import", (await ServeAsync()).Error);
    }

    [Fact]
    public async Task Confirmation_applies_and_an_incomplete_comparison_is_named()
    {
        BeMember().Set("COORDINATION_ENSEMBLE_SECRET_FILE", Write("secret", new string('s', 32)));
        File.Delete(_log);
        Assert.Contains("does not count for the majority", (await CheckAsync()).Text);

        Set("COORDINATION_REPLACE_WITHOUT_LOGS", "true");
        var check = await CheckAsync();
        Assert.Equal((0, ""), (check.ExitCode, check.Text));
        Assert.Contains($"Could not compare with the running ZooKeeper, because 127.0.0.1:{_clientPort} does not", check.Error);
    }

    [Fact]
    public async Task Check_of_an_observer_names_the_port_for_the_leader()
    {
        int port = FreePort.Take();
        BeMember().Add($"server.4=127.0.0.1:{port}:1:observer");
        WriteId(4);
        Assert.Contains($"admit the voters to 127.0.0.1:{port}", (await CheckAsync()).Text);
    }

    private async Task<ToolRun> CheckAsync()
    {
        string[] before = Migrate.Fingerprint(_files.Path);
        var check = await RunAsync($"migrate check '{ZooCfg}'");
        Assert.Equal(before, Migrate.Fingerprint(_files.Path));
        return check;
    }

    private Task<ToolRun> ServeAsync() => RunAsync($"serve --zoo-cfg '{ZooCfg}' --replace-zookeeper true");

    private Task<ToolRun> RunAsync(string arguments)
    {
        string command = $"coordination {arguments}";
        if (_mount is not null)
            command = $"unshare -rm bash -ec \"mount {_mount}; {command}\"";
        return ToolRun.RunShellAsync("", $"export {string.Join(' ', _variables)}\n{command}");
    }

    private void MountReadOnly() => _mount = $"--bind -o ro '{_files.Path}' '{_files.Path}'";

    private void MountSmallDisk()
    {
        string disk = Directory.CreateDirectory(_root.Combine("disk")).FullName;
        Set("COORDINATION_DATA_DIR", disk);
        _mount = $"-t tmpfs -o size=8m tmpfs '{disk}'";
    }

    private void OccupyHttpPort()
    {
        int port = FreePort.Take();
        Set("COORDINATION_HTTP_ADDRESS", "127.0.0.1");
        Set("COORDINATION_HTTP_PORT", $"{port}");
        Occupy(port);
    }

    private void UseForeignAdminAddress() => Add("admin.enableServer=true\nadmin.serverAddress=192.0.2.1");

    private void UseQuorumPortForOrleans() => Set("COORDINATION_SILO_PORT", $"{_quorumPort}");

    private void UseDamagedKeyStore() => Add(
        $"secureClientPort={FreePort.Take()}\nsecureClientPortAddress=127.0.0.1\nssl.clientAuth=none\n"
        + $"ssl.keyStore.location={Write("server.p12", "no key store")}");

    private void Audit(string file) => Set("COORDINATION_AUDIT_ENABLE", "true").Set("COORDINATION_AUDIT_FILE", file);

    private void AuditReadOnly()
    {
        string file = Write("audit.log", "");
        Audit(file);
        _mount = $"--bind -o ro '{file}' '{file}'";
    }

    private RehearsalTests Set(string variable, string value)
    {
        _variables.Add($"{variable}='{value}'");
        return this;
    }

    private void Add(string lines) => File.AppendAllText(ZooCfg, $"{lines}\n");

    private string Write(string name, string text)
    {
        string path = Path.GetFullPath(Path.Combine(_root.Path, "etc", "zookeeper", name));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private void WriteId(int id) => File.WriteAllText(Path.Combine(_files.Path, "myid"), $"{id}\n");

    private RehearsalTests BeMember(bool listsServers = true)
    {
        WriteId(1);
        File.WriteAllText(Path.Combine(_files.VersionFolder, "currentEpoch"), "1");
        File.WriteAllText(Path.Combine(_files.VersionFolder, "acceptedEpoch"), "1");
        int[] ports = listsServers ? [_quorumPort, FreePort.Take(), FreePort.Take()] : [];
        foreach (var (index, port) in ports.Index())
            Add($"server.{index + 1}=127.0.0.1:{port}:{FreePort.Take()}");
        return this;
    }

    // It answers as another program would, so that the check does not wait for a timeout.
    private void Occupy(int port)
    {
        _other = new TcpListener(IPAddress.Loopback, port);
        _other.Start();
        _ = _other.AcceptSocketAsync().ContinueWith(
            static accepted =>
            {
                using var socket = accepted.Exception is null && accepted.IsCompletedSuccessfully ? accepted.Result : null;
                socket?.Receive(new byte[4]);
                socket?.Send("HTTP/1.1 400 Bad Request\r\n\r\n"u8);
            },
            TaskScheduler.Default);
    }

    private void SkipTransaction()
    {
        _server.Create("/lost");
        _server.Create("/later");
        _files.WriteLog(_server.Transactions[^1..]);
    }

    private void DamageLog()
    {
        byte[] bytes = File.ReadAllBytes(_log);
        bytes[bytes.AsSpan().IndexOf("the data"u8)] ^= 1;
        File.WriteAllBytes(_log, bytes);
    }

    private void Lock(SwitchStage stage, string voters)
    {
        var folder = new ZooKeeperLock(_files.Path, dataLogDir: null);
        folder.Store(new SwitchState(stage, voters) { Lock = folder.Lock(voters, isSingle: voters == ""), Zxid = _server.Zxid });
    }
}
