using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using Coordination.Testing.Following;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;
using static Coordination.Tool.Tests.PastTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class PastUndoTests(Servers servers) : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Silo => servers[ServerKind.Silo];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(ClusterMode.Standalone)]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Undo_restores_a_deleted_tree_with_data_and_ACLs(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        string first = $"{cluster.EndPoints[0]}", last = $"{cluster.EndPoints[^1]}";
        await CreateAsync(first, "/config", "/config/db", "/config/db/item-0000000007");
        await CreateAsync(first, "/config/large", [.. Enumerable.Range(0, 900_000).Select(static i => (byte)(i * 31))]);
        await SetAsync(first, "/config/db", "host=db2");
        await SetPermissionsAsync(first, "/config/db", Permissions.Read | Permissions.Delete);
        await RunAsync(0, first, ["create", "/config/key", "secret", "--acl", "auth::cdrwa", .. Alice]);
        string before = (await RunAsync(0, first, ["export", "/config", "-", .. Alice])).Text;
        await RunAsync(0, first, ["rm", "-r", "/config", "--yes", .. Alice]);

        string newest = (await RunAsync(0, last, ["history", "/config", "--since", "10m", "--group", .. Alice])).Text;
        Assert.Contains("delete /config (descendants: 4)\n", newest);
        string zxid = Regex.Match(newest, @"zxid (\w+)").Groups[1].Value;
        var undo = await RunAsync(0, last, ["undo", "/config", "--before", zxid, "--yes", .. Alice]);
        Assert.Contains("create /config/db\n  + host=db2\n  + acl world:anyone:dr\n", undo.Text);
        Assert.EndsWith("created 5, updated 0, deleted 0, unchanged 0\n", undo.Text);
        Assert.Equal(before, (await RunAsync(0, last, ["export", "/config", "-", .. Alice])).Text);
        await using var client = await ConnectAsync(last);
        var stat = (await client.GetDataAsync("/config/db")).Value.Stat;
        Assert.Equal(8, (stat.Cversion + stat.NumChildren) / 2);
    }

    [Fact]
    public async Task History_offers_the_start_of_a_deletion_and_undo_warns_inside_it()
    {
        string[] paths = ["/split", "/split/db", "/split/db/primary", "/split/cache"];
        await CreateAsync(Silo, paths);
        string before = await ReadAsync(Silo, "/split");
        await using var client = await ConnectAsync(Silo);
        foreach (string path in Enumerable.Reverse(paths))
            Assert.True((await client.DeleteAsync(path)).IsOk, path);

        await CreateAsync(Silo, "/split", "/split/cache");

        string history = (await RunAsync(0, Silo, "history", "/split", "--group")).Text;
        Assert.Contains("delete /split (descendants: 3)\n", history);
        string last = Regex.Match(history, @"delete .*\n  zxid (\w+)").Groups[1].Value;
        string start = Regex.Match(history, @"--before (\w+)").Groups[1].Value;
        var inside = await RunAsync(0, Silo, "undo", "/split", "--before", last, "--dry-run");
        Assert.Matches($"inside the deletion of /split, .* --before {start}", inside.Error);
        Assert.DoesNotContain("inside", (await RunAsync(0, Silo, "undo", "/split", "--before", start, "--yes")).Error);
        Assert.Equal(before, await ReadAsync(Silo, "/split"));
        Assert.Contains("there is no zxid", (await RunAsync(4, Silo, "history", "--since", "0x7000000000000000")).Error);
    }

    [Fact]
    public async Task Undo_restores_a_job_that_an_instance_has_created_again()
    {
        await using var client = await Client.CoordinationClient.ConnectAsync(Silo);
        var job = new DistributedJob(client, "/undone/job", JobSchedule.Every(TimeSpan.FromDays(1)));
        var controller = new DistributedJobController(client, job.Path);
        await job.RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        await controller.PauseAsync();
        string before = await ReadAsync(Silo, "/undone");
        string zxid = $"0x{client.LastZxidSeen:x}";
        await client.DeleteRecursiveAsync("/undone");
        await job.RunNowAsync(static (_, _) => Task.CompletedTask);

        Assert.Contains("created the znode again", (await RunAsync(4, Silo, "undo", "/undone", "--to", zxid, "--yes")).Error);
        Assert.DoesNotContain("inside", (await RunAsync(0, Silo, "undo", "/undone", "--to", zxid, "--yes", "--force")).Error);
        Assert.Equal(before, await ReadAsync(Silo, "/undone"));
        Assert.True((await controller.GetStatusAsync()).IsPaused);
    }

    [Fact]
    public async Task Undo_repairs_a_tree_and_leaves_ephemerals_alone()
    {
        await CreateAsync(Silo, "/damaged", "/damaged/a", "/damaged/b", "/damaged/c");
        await using var worker = await ConnectAsync(Silo);
        worker.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await worker.CreateAsync("/damaged/old", [], CreateMode.Ephemeral)).IsOk);
        Assert.True((await worker.CreateAsync("/damaged/released", [], CreateMode.Ephemeral)).IsOk);
        string mark = await MarkAsync(Silo);
        await SetAsync(Silo, "/damaged/a", "wrong");
        await SetAsync(Silo, "/damaged/old", "alive");
        await SetPermissionsAsync(Silo, "/damaged/b", Permissions.Read | Permissions.Admin);
        await DeleteAsync(Silo, "/damaged/c");
        await DeleteAsync(Silo, "/damaged/released");
        await CreateAsync(Silo, "/damaged/new", "/damaged/new/child", "/damaged/used");
        Assert.True((await worker.CreateAsync("/damaged/used/lock", [], CreateMode.Ephemeral)).IsOk);
        string damaged = await ReadAsync(Silo, "/damaged");

        Assert.Contains(
            "lose their access\n  /damaged/b\n", (await RunAsync(4, Silo, "undo", "/damaged", "--to", mark, "-y")).Error);
        var preview = await RunAsync(0, $"{Silo}/damaged", "undo", "/", "--to", mark, "--dry-run", "--force");
        Assert.Equal(
            "update /a\n  - wrong\n  + a\nupdate /b\n  - acl world:anyone:ra\n  + acl world:anyone:cdrwa\ncreate /c\n  + c\n"
            + "delete /new\ndelete /new/child\n",
            preview.Text);
        Assert.Contains("such as /used", preview.Error);
        var declined = await ToolRun.RunInTerminalAsync(Silo, @"n\n", $"coordination undo /damaged --to {mark} --force");
        Assert.Contains("Apply these changes (create 1, update 2, delete 2)?", declined.Text);
        Assert.Equal(damaged, await ReadAsync(Silo, "/damaged"));

        Expect(0, await ToolRun.RunInTerminalAsync(Silo, @"y\n", $"coordination undo /damaged --to {mark} --force"));
        Assert.Equal(
            "/damaged damaged\n/damaged/a a\n/damaged/b b\n/damaged/c c\n/damaged/old alive\n"
            + "/damaged/used used\n/damaged/used/lock \n",
            await ReadAsync(Silo, "/damaged"));
        Assert.Equal("[]\n", (await RunAsync(0, Silo, "undo", "/damaged", "--to", mark, "--dry-run", "-o", "json")).Text);
    }

    [Fact]
    public async Task Undo_neither_replaces_an_ephemeral_nor_invents_a_parent()
    {
        await CreateAsync(Silo, "/undo-taken", "/undo-taken/a", "/undo-taken/dir", "/undo-taken/dir/b");
        string mark = await MarkAsync(Silo);
        await DeleteAsync(Silo, "/undo-taken/a");
        await DeleteTreeAsync(Silo, "/undo-taken/dir");
        await using var worker = await ConnectAsync(Silo);
        worker.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await worker.CreateAsync("/undo-taken/a", [], CreateMode.Ephemeral)).IsOk);
        await CreateAsync(Silo, "/undo-taken/new");

        Assert.Contains(
            "their parents are missing", (await RunAsync(3, Silo, "undo", "/undo-taken/dir/b", "--to", mark, "-y")).Error);
        Assert.Contains(
            "at their path\n  /undo-taken/a\n", (await RunAsync(4, Silo, "undo", "/undo-taken", "--to", mark, "-y")).Error);
        Assert.Equal("", await ReadAsync(Silo, "/undo-taken/dir"));
        await RunAsync(4, Silo, "undo", "/undo-taken", "--to", mark, "-y", "--partial", "--keep-new");
        Assert.Equal(
            "/undo-taken undo-taken\n/undo-taken/a \n/undo-taken/dir dir\n/undo-taken/dir/b b\n/undo-taken/new new\n",
            await ReadAsync(Silo, "/undo-taken"));
    }

    [Theory]
    [InlineData("confirm", "set", "so nothing was changed")]
    [InlineData("write", "set", "completes the undo")]
    [InlineData("write", "create", "completes the undo")]
    [InlineData("write", "new", "completes the undo")]
    public async Task Undo_never_overwrites_a_concurrent_change(string moment, string name, string message)
    {
        string root = $"/race-{moment}-{name}", path = $"{root}/{name}";
        await CreateAsync(Silo, root, $"{root}/create", $"{root}/set");
        string mark = await MarkAsync(Silo);
        await DeleteAsync(Silo, $"{root}/create");
        await SetAsync(Silo, $"{root}/set", "wrong");
        await CreateAsync(Silo, $"{root}/new");
        bool hasChanged = false;
        await using var relay = new RequestRelay(Silo, async request =>
        {
            if (hasChanged || !(moment == "confirm" ? request.Operation == OperationCode.Sync : request.IsWrite(path)))
                return;
            hasChanged = true;
            await (name == "create" ? CreateAsync(Silo, path, "theirs"u8.ToArray()) : SetAsync(Silo, path, "theirs"));
        });

        var run = await RunAsync(4, relay.Address, "undo", root, "--to", mark, "--yes");
        Assert.Contains($"another client has changed {path} meanwhile", run.Error);
        Assert.Contains(message, run.Error);
        Assert.Equal($"{path} theirs\n", await ReadAsync(Silo, path));
        Assert.Equal(moment == "confirm", await ReadAsync(Silo, $"{root}/create") == "");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Undo_restores_a_subtree_of_a_backup(ServerKind kind)
    {
        // A backup reads the whole server, which must not contain the znodes of other tests.
        await using var source = await BackupSilo.StartAsync();
        string server = servers[kind], file = _files.Combine("backup");
        await CreateAsync(source.ConnectionString, "/saved", "/saved/a", "/saved/a/b", "/saved/c", "/saved-other");
        await SetPermissionsAsync(source.ConnectionString, "/saved/a", Permissions.Read);
        await BackupSilo.RunAsync(source.ConnectionString, "backup", file);
        await CreateAsync(server, "/saved", "/saved/c", "/saved/new");
        await SetAsync(server, "/saved/c", "wrong");

        Assert.Contains(
            "no persistent znode /saved/new", (await RunAsync(3, server, "undo", "/saved/new", "--backup", file, "-y")).Error);
        byte[] bytes = await File.ReadAllBytesAsync(file);
        Expect(1, await ToolRun.RunWithInputAsync(server, bytes[..^10], "undo", "/saved", "--backup", "-", "-y"));
        Assert.Contains("the latest ACL is unknown", (await RunAsync(4, server, "undo", "/saved", "--backup", file, "-y")).Error);
        Assert.EndsWith(
            "created 2, updated 1, deleted 1, unchanged 1\n",
            (await RunAsync(0, server, "undo", "/saved", "--backup", file, "-y", "--force")).Text);
        Assert.Equal(await ReadAsync(source.ConnectionString, "/saved"), await ReadAsync(server, "/saved"));
        Assert.Equal("", await ReadAsync(server, "/saved-other"));
    }

    [Theory]
    [InlineData("world:anyone:dr")]
    [InlineData("world:anyone:cdrwa")]
    public async Task Repeated_undo_removes_the_entries_of_an_interrupted_one(string earlierAcl)
    {
        string root = $"/interrupted-{Guid.NewGuid():n}";
        await CreateAsync(Silo, root);
        await CreateAsync(Silo, $"{root}/large", new byte[5000]);
        await RunAsync(0, Silo, "acl", root, earlierAcl);
        string mark = await MarkAsync(Silo);
        if (earlierAcl.EndsWith('a'))
            await RunAsync(0, Silo, "acl", root, "world:anyone:dr");
        await RunAsync(0, Silo, "rm", "-r", root, "--yes");
        string[] undo = ["undo", root, "--to", mark, "--yes"];
        var interrupted = await ToolRun.RunAsync(Silo, [.. undo, "--jute-max-buffer", "1024"]);
        Assert.Contains("additional entry", interrupted.Error);

        await RunAsync(0, Silo, undo);

        Assert.Equal("world:anyone:dr\n", (await RunAsync(0, Silo, "acl", root)).Text);
        Assert.Equal(5000, (await RunAsync(0, Silo, "get", $"{root}/large")).Text.Length);
    }

    [Fact]
    public async Task Undo_keeps_a_later_protection_unless_it_is_forced()
    {
        await CreateAsync(Silo, "/later", "/later/a");
        string mark = await MarkAsync(Silo);
        await SetAsync(Silo, "/later/a", "wrong");
        await RunAsync(0, Silo, ["acl", "/later/a", "auth::cdrwa", .. Alice]);
        string[] undo = ["undo", "/later", "--to", mark, "--yes", .. Alice];
        Assert.Contains("+ acl world:anyone:cdrwa", (await RunAsync(0, Silo, [.. undo, "--force", "--dry-run"])).Text);

        Assert.Contains("without --force, these znodes get their latest ACLs: /later/a", (await RunAsync(0, Silo, undo)).Error);

        await RunAsync(5, Silo, "get", "/later/a");
        await RunAsync(0, Silo, [.. undo, "--force"]);
        Assert.Equal("a", (await RunAsync(0, Silo, "get", "/later/a")).Text);
    }

    [Fact]
    public async Task Undo_can_be_repeated_after_it_has_chosen_the_latest_ACL()
    {
        await CreateAsync(Silo, "/repeated");
        string[] undo = ["undo", "/repeated", "--to", await MarkAsync(Silo), "--yes", .. Alice];
        await RunAsync(0, Silo, ["acl", "/repeated", "auth::cdrwa", .. Alice]);
        await DeleteAsync(Silo, "/repeated");

        Assert.Contains("created 1, updated 0", (await RunAsync(0, Silo, undo)).Text);
        Assert.Contains("created 0, updated 0", (await RunAsync(0, Silo, undo)).Text);

        await RunAsync(5, Silo, "get", "/repeated");
    }

    [Theory]
    [InlineData(ServerKind.Silo, "/numbered")]
    [InlineData(ServerKind.ZooKeeper, "/numbered-one/item-0000000001")]
    public async Task Undo_from_a_backup_raises_the_counter_of_an_existing_parent(ServerKind kind, string path)
    {
        await using var source = await BackupSilo.StartAsync();
        string server = servers[kind], file = _files.Combine("backup"), parent = $"/{path.Split('/')[1]}";
        await CreateAsync(source.ConnectionString, parent, $"{parent}/item-0000000000", $"{parent}/item-0000000001");
        await DeleteAsync(source.ConnectionString, $"{parent}/item-0000000000");
        await BackupSilo.RunAsync(source.ConnectionString, "backup", file);
        await CreateAsync(server, parent);

        await RunAsync(0, server, "undo", path, "--backup", file, "-y", "--force");

        await using var client = await ConnectAsync(server);
        Assert.True((await client.CreateAsync($"{parent}/item-", [], CreateMode.PersistentSequential)).IsOk);
    }

    [Fact]
    public async Task Undo_reports_a_short_log_and_completes_it_with_a_backup()
    {
        await using var cluster = await TestCluster.StartAsync(
            ClusterMode.Standalone,
            TrimmedLog.Options with { Arguments = static _ => ["--log-retention", "1", .. BackupSilo.Option] });
        string server = $"{cluster.EndPoints[0]}", file = _files.Combine("backup");
        await CreateAsync(server, "/config", "/config/old", "/config/recent");
        string trimmed = await MarkAsync(server);
        await TrimmedLog.UntilItBeginsAfterAsync(cluster, Convert.ToInt64(trimmed, 16));
        await BackupSilo.RunAsync(server, "backup", file);
        await SetAsync(server, "/config/recent", "after the backup");
        string before = await ReadAsync(server, "/config"), mark = await MarkAsync(server);
        await DeleteTreeAsync(server, "/config");

        Assert.Matches(
            $@"the log does not reach back to zxid {trimmed}: it begins at \S+Z, zxid 0x",
            (await RunAsync(4, server, "undo", "/config", "--to", trimmed, "-y")).Error);
        Assert.Contains("does not reach back", (await RunAsync(0, server, "history", "/config", "--since", "1h")).Error);
        var watch = await RunAsync(0, server, ["watch", "/config", "--from", "1h", "--count", "1", .. BackupSilo.Superuser]);
        Assert.Contains("does not reach back", watch.Error);
        Assert.Contains("update /config/recent", watch.Text);
        Assert.Contains("does not reach back", (await RunAsync(4, server, "get", "/config", "--at", mark)).Error);
        Assert.Contains(
            "does not reach back to their ACLs", (await RunAsync(4, server, "undo", "/config", "--to", mark, "-y")).Error);
        var lacking = await RunAsync(4, server, ["undo", "/config", "--to", mark, "-y", .. BackupSilo.Superuser]);
        Assert.Contains("supplies older values\n  /config\n  /config/old\n", lacking.Error);
        Assert.Matches("need --force, because the earlier ACL .*\n  /config/recent\n", lacking.Error);
        Assert.Equal("", await ReadAsync(server, "/config"));
        await BackupSilo.RunAsync(server, "undo", "/config", "--to", mark, "--backup", file, "-y");
        Assert.Equal(before, await ReadAsync(server, "/config"));
    }
}
