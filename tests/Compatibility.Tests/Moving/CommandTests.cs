using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary><c>coordination migrate</c>, without a server.</summary>
public sealed partial class CommandTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly ServerFiles _files = new();
    private readonly ModelServer _server = new();

    public CommandTests()
    {
        _server.OpenSession(5, 4000);
        _server.Create("/a", "data", "10.0.0.1");
        _server.Create("/a/b", owner: 5);
        _files.WriteSnapshot(new ModelServer());
        _files.WriteLog(_server.Transactions);
    }

    public void Dispose()
    {
        _folder.Dispose();
        _files.Dispose();
    }

    [LinuxFact]
    public async Task Examples_in_the_documentation_are_correct()
    {
        _server.Create("/c");
        _files.WriteLog(_server.Transactions);
        await File.WriteAllTextAsync(
            _folder.Combine("zoo.cfg"), "tickTime=2000\ndataDir=/var/lib/zookeeper\nclientPort=2181\nssl.ocsp=true\n");
        File.CreateSymbolicLink(_folder.Combine("zookeeper"), _files.Path);
        await DocumentationExamples.CheckAsync(
            "docs/migrate/moving.md", (script, timeout) => ToolRun.RunShellAsync("", $"cd '{_folder.Path}'\n{script}", timeout),
            static text => FirstZxid().Replace(text, "0x").TrimEnd());
    }

    [LinuxFact]
    public async Task Variables_of_a_container_are_printed_without_secrets_and_checked()
    {
        var run = await ToolRun.RunShellAsync("", $"""
            cd '{_folder.Path}'
            export ZOO_DATA_DIR='{_files.Path}' ZOO_DATA_LOG_DIR="$PWD/logs" ZOO_SERVERS='server.1=localhost:1:2;{FreePort.Take()}'
            export ZOO_CFG_EXTRA='ssl.keyStore.password=MARK maxCnxns=7'
            coordination migrate config | tee zoo.cfg
            coordination migrate config --output json | grep -c maxCnxns
            coordination migrate check; echo "container $?"
            coordination migrate check zoo.cfg; echo "file $?"
            """);
        Assert.DoesNotContain("MARK", run.Text + run.Error);
        Assert.Matches(@"(?s)\nsyncLimit=2\n.*\nmaxCnxns=7\n1\ndataLogDir: .*\ncontainer 4\ndataLogDir: .*\nfile 4\n$", run.Text);
        Assert.Contains(
            $"The snapshots are in {_files.Path}, and the transaction logs are in {_folder.Combine("logs")}.", run.Error);
    }

    [Fact]
    public async Task Import_into_a_folder_with_data_is_rejected()
    {
        string data = _folder.Combine("data");
        Assert.Equal(0, (await ToolRun.RunAsync("", "migrate", "import", _files.Path, "--data-dir", data)).ExitCode);
        var again = await ToolRun.RunAsync("", "migrate", "import", _files.Path, "--data-dir", data);
        Assert.Equal(1, again.ExitCode);
        Assert.StartsWith($"coordination: {data} is not empty", again.Error);
    }

    [Theory]
    [InlineData(false, "contains no transaction log")]
    [InlineData(true, "the transactions between zxid 0x100000001 and 0x100000003 are missing")]
    public async Task Missing_log_is_rejected_unless_the_data_is_accepted(bool hasOtherLogs, string gap)
    {
        // A server that was never restarted has only this snapshot.
        File.Move(Directory.GetFiles(_files.VersionFolder, "snapshot.*")[0], Path.Combine(_files.VersionFolder, "snapshot.0"));
        File.Delete(Directory.GetFiles(_files.VersionFolder, "log.*")[0]);
        if (hasOtherLogs)
        {
            _files.WriteLog(_server.Transactions[..1]);
            _files.WriteLog(_server.Transactions[2..]);
        }
        string[] folders = [_files.Path, "--data-dir", _folder.Combine("data")];
        Assert.Contains(gap, (await Migrate.ExpectAsync(4, null, "check", _files.Path)).Text);
        Assert.Matches($"{gap}.*--data-log-dir.*--accept-data", (await Migrate.ExpectAsync(1, null, ["import", .. folders])).Error);
        Assert.False(Directory.Exists(_folder.Combine("data")));
        Assert.Contains(gap, (await Migrate.ExpectAsync(0, null, ["import", .. folders, "--accept-data"])).Error);
        Assert.Contains(gap, (await Migrate.ExpectAsync(1, null, ["verify", .. folders])).Error);
        await Migrate.ExpectAsync(0, null, ["verify", .. folders, "--accept-data"]);
    }

    [Fact]
    public async Task Import_needs_the_logs_of_all_servers()
    {
        using var other = new ServerFiles();
        other.WriteSnapshot(new ModelServer());
        var run = await Migrate.ExpectAsync(1, null, "import", _files.Path, other.Path, "--data-dir", _folder.Combine("data"));
        Assert.Contains($"{other.VersionFolder} contains no transaction log", run.Error);
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public async Task Export_is_closed_to_other_users()
    {
        await Migrate.ExpectAsync(0, null, "import", _files.Path, "--data-dir", _folder.Combine("data"));
        await Migrate.ExpectAsync(0, null, "export", _folder.Path, "--data-dir", _folder.Combine("data"));
        string folder = _folder.Combine("version-2");
        Assert.All(
            [folder, Assert.Single(Directory.GetFiles(folder))],
            static path => Assert.False(File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead)));
    }

    [Fact]
    public async Task Damaged_log_is_reported_and_nothing_is_written()
    {
        string log = Directory.GetFiles(_files.VersionFolder, "log.*")[0];
        byte[] content = await File.ReadAllBytesAsync(log);
        content[60]++;
        await File.WriteAllBytesAsync(log, content);
        var run = await ToolRun.RunAsync("", "migrate", "import", _files.Path, "--data-dir", _folder.Combine("data"));
        Assert.Equal(1, run.ExitCode);
        Assert.Equal($"coordination: {log} is damaged at byte 16: the checksum of a transaction is wrong\n", run.Error);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }

    [Theory]
    [InlineData("child", "/a/c exists only in ZooKeeper")]
    [InlineData("deleted", "/a/b exists only in the silo")]
    [InlineData("acl", "/a: the ACL is world:anyone:cdrwa in ZooKeeper and ip:10.0.0.1")]
    [InlineData("version", "/a: the version is 1 in ZooKeeper and 0 in the silo")]
    public async Task Verify_reports_the_first_difference(string change, string difference)
    {
        await Migrate.ExpectAsync(0, null, "import", _files.Path, "--data-dir", _folder.Path);
        Action write = change switch
        {
            "child" => () => _server.Create("/a/c"),
            "deleted" => () => _server.Delete("/a/b"),
            "acl" => () => _server.SetAcl("/a", null),
            _ => () => _server.SetData("/a", "data"),
        };
        write();
        _files.WriteLog(_server.Transactions);
        Assert.StartsWith(difference, (await Migrate.ExpectAsync(4, null, "verify", _files.Path, "--data-dir", _folder.Path)).Text);
    }

    [Fact]
    public async Task Export_lists_what_is_lost_and_replaces_no_data()
    {
        await using var silo = await SiloProcess.StartAsync();
        await using var holder = await Migrate.HoldAsync(silo, "/lock");
        await silo.KillAsync();
        string[] files = Migrate.Fingerprint(_files.Path);
        var listed = await Migrate.ExpectAsync(0, null, "export", _files.Path, "--data-dir", silo.DataDirectory, "--dry-run");
        Assert.Contains("ZooKeeper rejects the password", listed.Error);
        await Migrate.ExpectAsync(4, null, "export", _files.Path, "--data-dir", silo.DataDirectory);
        Assert.Equal(files, Migrate.Fingerprint(_files.Path));
    }

    [GeneratedRegex("0x[0-9a-f]{4,8}00000000")]
    private static partial Regex FirstZxid();
}
