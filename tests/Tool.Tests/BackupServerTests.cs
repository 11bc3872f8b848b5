using System.Globalization;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Backups of clusters and of Apache ZooKeeper, and scheduled ones.</summary>
[Trait("Length", "long")]
public sealed class BackupServerTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Cluster_is_restored_into_another_schema_and_into_a_folder()
    {
        await using var cluster = await PostgresCluster.StartAsync(
            new ClusterOptions { Silos = 2, Lease = TimeSpan.FromSeconds(20), Arguments = static _ => BackupSilo.Option });
        string database = cluster.Database.ConnectionString;
        string[] servers = [.. cluster.Silos.Select(static silo => silo.HostAndPort)];
        await CreateAsync(servers[0], "/a", "/a/b", $"/{new string('x', 3000)}");
        await BackupSilo.RunAsync(servers[1], "backup", _files.Combine("file"));
        await BackupSilo.RunAsync("", "backup", _files.Combine("direct"), "--database", database, "--cluster", cluster.Name);
        await BackupSilo.RunAsync(servers[1], "create", "/later");
        string[] target = ["--database", database, "--cluster", "restored"];
        await BackupSilo.RunAsync(
            "", ["restore", _files.Combine("file"), .. target, "--log", database, "--log-cluster", cluster.Name, "--wait", "0"]);
        var again = await ToolRun.RunAsync("", ["restore", _files.Combine("file"), .. target]);
        Expect(1, again);
        Assert.Contains("is not empty", again.Error);

        await using var restored = await BackupSilo.StartProcessAsync([.. target, "--silo-port", $"{FreePort.Take()}"]);
        Assert.Equal(await BackupSilo.ReadAsync(servers[0]), await BackupSilo.ReadAsync(restored.HostAndPort));
        await BackupSilo.RunAsync(restored.HostAndPort, "create", "/new");

        await BackupSilo.RunAsync("", "restore", _files.Combine("direct"), "--data-dir", _files.Combine("data"), "--wait", "0");
        await using var standalone = await BackupSilo.StartInAsync(_files.Combine("data"));
        Assert.Equal("/a a\n/a/b b\n", await ReadAsync(standalone.ConnectionString, "/a"));
    }

    [Fact]
    public async Task Damaged_backup_leaves_no_tables()
    {
        await using var database = await PostgresServer.StartAsync();
        await using var silo = await BackupSilo.StartAsync();
        string file = _files.Combine("file");
        await BackupSilo.RunAsync(silo.ConnectionString, "backup", file);
        byte[] content = await File.ReadAllBytesAsync(file);
        await File.WriteAllBytesAsync(file, content[..^1]);
        var run = await ToolRun.RunAsync("", "restore", file, "--database", database.ConnectionString);
        Expect(1, run);
        Assert.Equal($"coordination: {file} is incomplete: it ends after {content.Length - 1} bytes, before the end of the backup\n", run.Error);
        await File.WriteAllBytesAsync(file, content);
        Expect(0, await ToolRun.RunAsync("", "restore", file, "--database", database.ConnectionString, "--wait", "0"));
    }

    [Fact]
    public async Task Apache_ZooKeeper_is_moved_to_a_silo_and_back()
    {
        await using var source = await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command });
        string zooKeeper = source.HostAndPort;
        await CreateAsync(zooKeeper, "/moved", "/moved/a", "/moved/a/b");
        await using (var client = await ConnectAsync(zooKeeper))
        {
            Assert.True((await client.SetDataAsync("/moved/a", "new"u8.ToArray())).IsOk);
            Assert.True((await client.CreateAsync("/moved/job-", [], CreateMode.PersistentSequential)).IsOk);
        }
        string file = _files.Combine("file");
        var backup = await ToolRun.RunAsync(zooKeeper, "backup", file);
        Expect(0, backup);
        Assert.Contains("its znodes were read one after the other", backup.Error);
        Expect(0, await ToolRun.RunAsync("", "verify", file));
        Expect(0, await ToolRun.RunAsync("", "restore", file, "--data-dir", _files.Combine("data"), "--wait", "0"));
        await using var silo = await BackupSilo.StartInAsync(_files.Combine("data"));
        string[] find = ["find", "/moved", "--output", "json"];
        Assert.Equal((await ToolRun.RunAsync(zooKeeper, find)).Text, (await ToolRun.RunAsync(silo.ConnectionString, find)).Text);
        await using (var client = await ConnectAsync(silo.ConnectionString))
            Assert.Equal("/moved/job-0000000002", (await client.CreateAsync("/moved/job-", [], CreateMode.PersistentSequential)).Value);

        await using var empty = await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command });
        Expect(4, await ToolRun.RunAsync("", "restore", file, "--servers", zooKeeper));
        var restored = await ToolRun.RunAsync("", "restore", file, "--servers", empty.HostAndPort);
        Expect(0, restored);
        Assert.Contains("The znodes have new versions", restored.Error);
        Assert.Equal(await ReadAsync(zooKeeper, "/moved"), await ReadAsync(empty.HostAndPort, "/moved"));
    }

    [Fact]
    public async Task Incomplete_backup_replaces_no_file_and_fails_verify()
    {
        await using var source = await SiloProcess.StartAsync(new SiloOptions { Command = ApacheZooKeeper.Command });
        await CreateAsync(source.HostAndPort, "/open", "/closed");
        var (complete, partial) = (_files.Combine("complete"), _files.Combine("partial"));
        Expect(0, await ToolRun.RunAsync(source.HostAndPort, "backup", complete));
        byte[] content = await File.ReadAllBytesAsync(complete);
        await SetPermissionsAsync(source.HostAndPort, "/closed", Permissions.Write);
        var again = await ToolRun.RunAsync(source.HostAndPort, "backup", complete);
        Expect(5, again);
        Assert.Contains($"{complete} is unchanged", again.Error);
        Assert.Equal(content, await File.ReadAllBytesAsync(complete));

        Expect(5, await ToolRun.RunAsync(source.HostAndPort, "backup", partial));
        string[][] commands =
        [
            ["verify"], ["inspect"], ["restore", "--wait", "0", "--data-dir", _files.Combine("data")],
            ["restore", "--resume", "--servers", source.HostAndPort],
        ];
        foreach (string[] command in commands)
        {
            var run = await ToolRun.RunAsync("", [.. command, partial]);
            Expect(5, run);
            Assert.Contains("incomplete: it lacks subtrees that its client could not read, such as /closed", run.Error);
        }
    }

    [Fact]
    public async Task Silo_writes_scheduled_backups_and_keeps_the_latest()
    {
        string folder = _files.Combine("backups");
        Directory.CreateSymbolicLink(folder, Directory.CreateDirectory(_files.Combine("volume")).FullName);
        int port = FreePort.Take();
        await using var silo = await BackupSilo.StartAsync(
            "--backup-dir", folder, "--backup-interval", "1s", "--backup-keep", "2",
            "--http-port", port.ToString(CultureInfo.InvariantCulture));
        await CreateAsync(silo.ConnectionString, "/shop");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        string[] kept = [];
        await Wait.UntilAsync(() => (kept = List()).Length == 2);
        string first = kept[0];
        await Wait.UntilAsync(() => !(kept = List()).Contains(first));
        Assert.InRange(kept.Length, 1, 3);
        // The silo deletes each file after two seconds, so the tool gets a copy.
        byte[]? latest = null;
        await Wait.UntilAsync(() => (latest = ReadIfKept(List()[^1])) is not null);
        await File.WriteAllBytesAsync(_files.Combine("copy"), latest!);
        Expect(0, await ToolRun.RunAsync("", "verify", _files.Combine("copy")));
        Assert.Contains("background_task_failures{task=\"backup\"} 0\n", await http.GetStringAsync("/metrics"));

        // A file in place of the folder. The link changes atomically, since the silo would create a missing folder.
        Expect(0, await ToolRun.RunShellAsync("", $"cd '{_files.Path}' && ln -s copy link && mv -T link backups"));
        await Wait.UntilAsync(async () =>
            (await http.GetStringAsync("/metrics")).Contains("background_task_failure_info{task=\"backup\""));

        static byte[]? ReadIfKept(string file)
        {
            try
            {
                return File.ReadAllBytes(file);
            }
            catch (FileNotFoundException)
            {
                return null;
            }
        }

        string[] List() => Directory.Exists(folder) ? [.. Directory.GetFiles(folder, "*.backup").Order()] : [];
    }
}
