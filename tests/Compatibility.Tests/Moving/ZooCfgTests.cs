using System.Net;
using System.Text;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Coordination.Storage.Folders;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>The options <c>--zoo-cfg</c> and <c>--first-zxid</c>.</summary>
public sealed class ZooCfgTests : IDisposable
{
    private const string Ensemble = "server.1=a:2888:3888;2181\nserver.2=b:2888:3888:participant;127.0.0.2:2182";

    private readonly TemporaryDirectory _folder = new();
    private readonly ServerFiles _files = new();

    public ZooCfgTests()
    {
        var server = new ModelServer();
        _files.WriteSnapshot(server);
        server.Create("/a", "imported");
        _files.WriteLog(server.Transactions);
    }

    private string Data => _folder.Combine("data");

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [Fact]
    public void Missing_settings_have_the_defaults_of_ZooKeeper()
    {
        var options = Options(Read("clientPort=2000"));
        Assert.Equal((3, 6), (options[KnownOptions.TickTime].Seconds, options[KnownOptions.MinSessionTimeout].Seconds));
        Assert.Equal(60, options[KnownOptions.MaxClientConnections]);
        Assert.False(options[KnownOptions.EnforceQuota] || options[KnownOptions.ExtendedTypesEnabled]);
        Assert.False(options[KnownOptions.ReadOnlyMode]);
        Assert.Equal(["srvr"], options[KnownOptions.FourLetterWords]);
        Assert.Contains(options[KnownOptions.ClientAddress], new[] { IPAddress.Any, IPAddress.IPv6Any });
    }

    [Theory]
    [InlineData("tickTime=500\nsyncLimit=4", "sync-limit", "2000")]
    [InlineData("minSessionTimeout=-1", "min-session-timeout", null)]
    [InlineData("clientPortAddress=localhost", "client-address", "127.0.0.1")]
    [InlineData("admin.enableServer=false\nadmin.serverPort=9000", "http-port", "0")]
    [InlineData("skipACL=yes", "skip-acl", "yes")]
    [InlineData("skipACL=true", "skip-acl", "false")]
    [InlineData("zookeeper.skipACL=yes", "skip-acl", "false")]
    [InlineData("jute.maxbuffer=0x200000", "jute-max-buffer", "2097152")]
    [InlineData("4lw.commands.whitelist=ruok, hash", "four-letter-words", "ruok,srvr")]
    [InlineData("server.1=a:2888:3888;2200", "client-port", "2200")]
    [InlineData("dataDir=/var/lib/zookeeper", "data-dir", null)]
    public void Setting_becomes_an_option(string text, string option, string? value) =>
        Assert.Equal(value, Read(text).Configuration[option]);

    [Fact]
    public void Server_with_only_a_secure_port_gets_a_plain_one_on_loopback() =>
        Assert.Null(Read("secureClientPort=2281", "--client-port=2181").Configuration["client-address"]);

    [Fact]
    public void Command_line_overrides_the_file() =>
        Assert.Equal(2001, Options(Read("clientPort=2000", "--client-port=2001"))[KnownOptions.ClientPort]);

    [Fact]
    public void Client_address_is_that_of_the_own_server_line()
    {
        File.WriteAllText(Path.Combine(_files.Path, "myid"), "2\n");
        File.WriteAllText(_folder.Combine("zoo.cfg.dynamic"), Ensemble);
        var sources = Read($"dataDir={_files.Path}\ndynamicConfigFile=/elsewhere/zoo.cfg.dynamic");
        Assert.Equal("127.0.0.2:2182", Options(sources).AdvertisedClientAddress);
    }

    [Fact]
    public void Settings_without_an_equivalent_are_listed() => Assert.Equal(
        ["invented: silos have no such option", "silos do not need initLimit, snapCount"],
        Read("clientPort=1\ninitLimit=5\nsnapCount=7\ninvented=1").Warnings.Select(static line => line.Split(": ", 2)[1]));

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("latin1")]
    public void File_of_any_editor_is_read(string encoding)
    {
        File.WriteAllText(_folder.Combine("saved"), "clientPort = 2000 \r\ndataDir=/é\r\n", Encoding.GetEncoding(encoding));
        var sources = Read("", "--zoo-cfg", _folder.Combine("saved"));
        Assert.Equal((2000, "/é"), (Options(sources)[KnownOptions.ClientPort], sources.ZooCfg!.File.DataDir));
    }

    [Fact]
    public async Task Start_is_rejected_if_it_would_split_or_lose_data()
    {
        using var running = new System.Net.Sockets.TcpListener(IPAddress.Loopback, FreePort.Take());
        running.Start();
        await ExpectRejectedAsync(Ensemble, Data, "lists 2 servers, but its dataDir has no myid");
        await ExpectRejectedAsync($"dataDir={_files.Path}/", _files.Path, "is ZooKeeper's folder");
        await ExpectRejectedAsync($"dataDir={_files.Path}\nclientPort={((IPEndPoint)running.LocalEndpoint).Port}", Data, "Stop it first");
        Assert.False(DataFolder.HasData(Data));
    }

    [Fact]
    public async Task Only_the_first_start_imports_the_dataDir()
    {
        File.WriteAllText(_folder.Combine("zoo.cfg"), $"dataDir={_files.Path}\nclientPortAddress=127.0.0.1");
        await using var silo = await SiloProcess.StartAsync(new() { Arguments = ["--zoo-cfg", _folder.Combine("zoo.cfg")] });
        await using (var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
            Assert.True((await client.DeleteAsync("/a")).IsOk);
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await using var again = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.Equal(ErrorCode.NoNode, (await again.ExistsAsync("/a")).Error);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Server_lines_become_an_ensemble_that_waits_for_the_import()
    {
        string servers =
            $"server.1=localhost:{FreePort.Take()}:1\r\nserver.2 = 127.0.0.1:{FreePort.Take()}:2|[::1]:1:2:participant\r\n";
        await using var first = Launch(1, _folder.Combine("empty"));
        await using var second = Launch(2, _files.Path);
        await first.ExpectOutputAsync("run 'coordination migrate import'");

        await second.KillAsync();
        Directory.Delete(second.DataDirectory, recursive: true);
        var setup = new SiloSetup(Options(Read("", "--data-dir", second.DataDirectory)));
        await new StandaloneMode(setup with { ZooCfg = Read($"dataDir={_files.Path}").ZooCfg }).ImportAsync(default);
        second.LaunchAgain();
        await first.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(first.ClientEndPoint);
        Assert.True((await client.ExistsAsync("/a")).IsOk);

        SiloProcess Launch(int id, string dataDir)
        {
            File.WriteAllText(
                Path.Combine(Directory.CreateDirectory(dataDir).FullName, "myid"), $"{id}\r\n", System.Text.Encoding.UTF8);
            File.WriteAllText(_folder.Combine($"{id}.cfg"), $"{servers}dataDir={dataDir}\nclientPortAddress=127.0.0.1");
            return SiloProcess.Launch(
                new() { DataDirectory = _folder.Combine($"data{id}"), Arguments = ["--zoo-cfg", _folder.Combine($"{id}.cfg")] });
        }
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Single_line_founds_an_ensemble_with_the_data_of_ZooKeeper()
    {
        // The first start ends after the import.
        await SelectSingle($"server.1=127.0.0.1:{FreePort.Take()}:1\nclientPortAddress=127.0.0.1").Mode.ImportAsync(default);
        await using var silo = await SiloProcess.StartAsync(new()
        {
            DataDirectory = Data,
            Arguments = ["--zoo-cfg", _folder.Combine("zoo.cfg"), "--silo-port", $"{FreePort.Take()}", "--gateway-port", "0"],
        });
        await silo.KillAsync();
        await silo.StartAgainAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.ExistsAsync("/a")).IsOk);
        Assert.Contains("Mode: leader", await FourLetterWord.AskAsync(silo.ClientEndPoint, "srvr", Wait.Timeout));
        Assert.False(File.Exists(Path.Combine(Data, "founding")));
    }

    [Fact]
    public async Task Single_line_with_a_wildcard_lists_the_host_for_clients()
    {
        int port = FreePort.Take();
        File.WriteAllText(_folder.Combine("secret"), new string('s', 32));
        string[] protection = ["--ensemble-secret-file", _folder.Combine("secret"), "--ensemble-address", "127.0.0.1"];
        SelectSingle($"server.1=0.0.0.0:{port}:1\nclientPortAddress=127.0.0.1", protection);
        await using var silo = await SiloProcess.StartAsync(new()
        {
            DataDirectory = Data,
            Arguments =
            [
                "--zoo-cfg", _folder.Combine("zoo.cfg"), "--silo-port", $"{FreePort.Take()}", "--gateway-port", "0", .. protection,
            ],
        });

        await Wait.UntilAsync(async () =>
            (await ToolRun.RunAsync(silo.HostAndPort, "get", "/zookeeper/config")).Text.StartsWith($"server.1=127.0.0.1:{port}:"));
    }

    [Theory]
    [InlineData("server.1=zk1:2888:3888", "--ensemble-secret-file")]
    [InlineData("server.1=localhost:2888:3888\nsslQuorum=true", "--silo-tls")]
    public async Task Single_line_without_its_secret_is_standalone_and_stays_so(string lines, string reason)
    {
        var (mode, report) = SelectSingle(lines);
        Assert.IsType<StandaloneMode>(mode);
        Assert.Contains(reason, report);
        Assert.Contains(ZooCfgCheck.Find(mode.Setup.ZooCfg!.File), finding => report.EndsWith(finding.Problem));
        await mode.ImportAsync(default);
        (mode, report) = SelectSingle("server.1=localhost:2888:3888");
        Assert.IsType<StandaloneMode>(mode);
        Assert.Contains("has the data of a standalone silo", report);
    }

    [Fact]
    public async Task Single_line_imports_nothing_if_founding_is_forbidden()
    {
        Assert.True(await SelectSingle("server.1=localhost:2888:3888", "--no-founding", "true").Mode.ImportAsync(default));
        Assert.False(DataFolder.HasData(Data));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, "--peer-type", "observer")]
    [InlineData(true, "--database", "Host=127.0.0.1")]
    public void PeerType_of_the_file_applies_only_with_a_database(bool isObserver, params string[] arguments) =>
        Assert.Equal(isObserver, Options(Read($"{Ensemble}\npeerType=observer", arguments)).PeerType == SiloRole.Observer);

    [Fact]
    public async Task First_zxid_applies_to_a_new_server_only()
    {
        await using (var silo = await SiloProcess.StartAsync(new() { DataDirectory = Data, Arguments = ["--first-zxid", "0x700000123"] }))
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            Assert.Equal(8, (await client.Create2Async("/a", [])).Value.Stat.Czxid >> 32);
        }
        await (await OpenAsync("0x700000123")).DisposeAsync();
        Assert.Contains("needs a new server", (await Assert.ThrowsAsync<OptionException>(() => OpenAsync($"{9L << 32}"))).Message);
        Assert.Contains("must be", (await Assert.ThrowsAsync<OptionException>(() => OpenAsync("0xffffffffffffffff"))).Message);

        Task<IDataStore> OpenAsync(string zxid) =>
            new StandaloneMode(new SiloSetup(Options(Read("", "--data-dir", Data, "--first-zxid", zxid)))).OpenStoreAsync(default);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task First_zxid_applies_to_silos_that_start_together()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            new() { Silos = 2, Lease = TimeSpan.FromSeconds(20), Arguments = _ => ["--first-zxid", "0x700000123"] });
        await using var client = await cluster.ConnectAsync(1);
        Assert.True((await client.Create2Async("/a", [])).Value.Stat.Czxid > 0x700000123);
    }

    private static Hosting.Options.SiloOptions Options(OptionSources sources) => SiloOptionsReader.Read(sources.Configuration);

    private OptionSources Read(string text, params string[] arguments)
    {
        File.WriteAllText(_folder.Combine("zoo.cfg"), text);
        return OptionSources.Read(["--zoo-cfg", _folder.Combine("zoo.cfg"), .. arguments], new Dictionary<string, string>(), []);
    }

    private (SiloMode Mode, string Report) SelectSingle(string lines, params string[] arguments)
    {
        File.WriteAllText(Path.Combine(_files.Path, "myid"), "1");
        var sources = Read($"dataDir={_files.Path}\nstandaloneEnabled=false\n{lines}", ["--data-dir", Data, .. arguments]);
        string report = "";
        var mode = SiloMode.Select(new SiloSetup(Options(sources)) { ZooCfg = sources.ZooCfg, Report = line => report += line });
        return (mode, report);
    }

    private async Task ExpectRejectedAsync(string text, string data, string reason)
    {
        var sources = Read(text, "--data-dir", data);
        var failure = await Assert.ThrowsAsync<OptionException>(
            () => SiloMode.Select(new SiloSetup(Options(sources)) { ZooCfg = sources.ZooCfg }).ImportAsync(default));
        Assert.Contains(reason, failure.Message);
    }
}
