using System.Text.Json;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>The common commands. On a silo these are quick tests, so they need no shell and no other program.</summary>
public abstract class EverydayCommandTests(string server)
{
    [Fact]
    public async Task Znode_is_created_changed_and_removed()
    {
        Assert.Equal("/service/db\n", await RunAsync("create", "/service/db", "host=db1", "--parents"));
        Assert.Equal("host=db1", await RunAsync("get", "/service/db"));
        Assert.Empty(await RunAsync("set", "/service/db", "host=db2", "--version", "0"));
        Expect(4, await ToolRun.RunAsync(server, "set", "/service/db", "host=db3", "--version", "0"));
        Assert.Equal("/service \n/service/db host=db2\n", await ReadAsync(server, "/service"));
        Assert.Empty(await RunAsync("rm", "/service/db"));
        Assert.Equal("/service \n", await ReadAsync(server, "/service"));
    }

    [Fact]
    public async Task Subtree_is_listed_and_removed()
    {
        await CreateAsync(server, "/listed", "/listed/b", "/listed/a", "/listed/a/deep");
        Assert.Equal("a\nb\n", await RunAsync("ls", "/listed"));
        Assert.Equal("/listed\n├── a\n│   └── deep\n└── b\n", await RunAsync("tree", "/listed"));
        Assert.Matches(@"\ndataLength +6\nnumChildren +2\n", await RunAsync("stat", "/listed"));
        Expect(2, await ToolRun.RunAsync(server, "rm", "-r", "/listed"));
        Assert.Contains("/listed/a/deep", await ReadAsync(server, "/listed"));
        await RunAsync("rm", "-r", "/listed", "--yes");
        Assert.Empty(await ReadAsync(server, "/listed"));
    }

    [Fact]
    public async Task Acl_restricts_writes_to_its_identity()
    {
        await CreateAsync(server, "/of-admin");
        await RunAsync("acl", "/of-admin", "world:anyone:r", "auth::cdrwa", "--digest", "admin:secret");
        Expect(5, await ToolRun.RunAsync(server, "set", "/of-admin", "theirs"));
        await RunAsync("set", "/of-admin", "mine", "--digest", "admin:secret");
        Assert.Equal("mine", await RunAsync("get", "/of-admin"));
    }

    [Fact]
    public async Task Lock_is_held_while_its_program_runs()
    {
        var start = BuiltProgram.StartInfo("src/Tool", "coordination");
        string[] tool = [start.FileName, .. start.ArgumentList];
        var nested = await ToolRun.RunAsync(
            server, ["lock", "/exclusive", "--", .. tool, "lock", "/exclusive", "--wait", "0", "--", .. tool, "--version"]);
        Expect(4, nested);
        Assert.Contains("another client has the lock /exclusive", nested.Error);
        string locks = await RunAsync(["lock", "/exclusive", "--wait", "0", "--", .. tool, "locks", "/exclusive"]);
        Assert.Matches(@"\n/exclusive +lock +holds ", locks);
    }

    [Fact]
    public async Task Status_shows_the_role_of_the_server() =>
        Assert.Matches($@"\n{server} +standalone ", await RunAsync("status"));

    [Fact]
    public Task Watch_prints_changes_with_data() => DataWatchTests.ExpectChangesWithDataAsync(server, server, "/watched");

    [Fact]
    public async Task Binary_data_passes_through_pipes_unchanged()
    {
        byte[] data = [.. Enumerable.Range(0, 256).Select(static value => (byte)value)];
        Expect(0, await ToolRun.RunWithInputAsync(server, data, "create", "/binary", "--file", "-"));
        Assert.Equal(data, (await ToolRun.RunAsync(server, "get", "/binary")).Bytes);
        var json = await ToolRun.RunAsync(server, "get", "/binary", "-o", "json");
        Assert.Equal(data, JsonDocument.Parse(json.Text).RootElement.GetProperty("base64").GetBytesFromBase64());
    }

    [Fact]
    public async Task Transaction_applies_all_operations_or_none()
    {
        await CreateAsync(server, "/txn", "/txn/a");
        var failed = await ToolRun.RunAsync(server, "txn", "create /txn/b", "rm /txn/a --version 1");
        Expect(4, failed);
        Assert.Equal(
            "coordination: /txn/a does not have version 1, so 'rm /txn/a --version 1' failed, and nothing was changed\n",
            failed.Error.ReplaceLineEndings("\n"));
        Assert.Equal("/txn txn\n/txn/a a\n", await ReadAsync(server, "/txn"));

        var run = await ToolRun.RunWithInputAsync(
            server, "# a comment\ncheck /txn --version 0\nset /txn 'two words'\n\nrm /txn/a\ncreate /txn/job- -s\n"u8.ToArray(),
            "txn", "--output", "json");
        Expect(0, run);
        var results = JsonDocument.Parse(run.Text).RootElement;
        Assert.Equal(["check", "set", "rm", "create"], Texts(results, "operation"));
        Assert.Equal(1, results[1].GetProperty("version").GetInt32());
        Assert.Equal("/txn/job-0000000001", results[3].GetProperty("path").GetString());
        Assert.Equal("/txn two words\n/txn/job-0000000001 \n", await ReadAsync(server, "/txn"));
    }

    [Fact]
    public async Task Find_combines_its_conditions()
    {
        await CreateAsync(server, "/found", "/found/small-a", "/found/very-large-a", "/found/very-large-b");
        Assert.Equal("/found/very-large-a\n", await RunAsync("find", "/found", "-name", "*-A", "-i", "--min-size", "10"));
        Assert.Equal(
            "/found/very-large-a\n/found/very-large-b\n",
            await RunAsync("find", "/found", "--name", "very-*-?", "--modified-within", "3600"));
        Assert.Empty(await RunAsync("find", "/found", "--ephemeral"));
        var json = JsonDocument.Parse(await RunAsync("find", "/found", "--min-size", "10", "--output", "json")).RootElement;
        Assert.Equal(["/found/very-large-a", "/found/very-large-b"], Texts(json, "path"));
        Assert.Equal("very-large-a".Length, json[0].GetProperty("dataLength").GetInt32());
    }

    [Fact]
    public async Task Grep_prints_matching_lines_and_names_binary_data()
    {
        await CreateAsync(server, "/hay");
        await CreateAsync(server, "/hay/binary", [.. "needle\0"u8, 0xff]);
        await CreateAsync(server, "/hay/text", [.. "a\r\n\e[1mNeedle\r\n"u8]);
        Assert.Equal("/hay/binary: binary data matches\n", (await ToolRun.RunAsync(server, "grep", "needle", "/hay")).Text);
        var ignoringCase = await ToolRun.RunAsync(server, "grep", "-i", "needle$", "/hay");
        Assert.Equal("/hay/text:\\x1b[1mNeedle\n", ignoringCase.Text);
        Assert.Equal("/hay/text\n", (await ToolRun.RunAsync(server, "grep", "-lF", "[1m", "/hay")).Text);
        var json = JsonDocument.Parse((await ToolRun.RunAsync(server, "grep", "Needle", "/hay", "-o", "json")).Text);
        Assert.Equal(2, json.RootElement[0].GetProperty("lines")[0].GetProperty("number").GetInt32());
        Assert.Equal(4, (await ToolRun.RunAsync(server, "grep", "nothing", "/hay")).ExitCode);
    }

    [Fact]
    public async Task Copy_resumes_only_if_asked()
    {
        await CreateAsync(server, "/copied", "/copied/a", "/copied/b");
        Expect(0, await ToolRun.RunAsync(server, "cp", "/copied", "/copies/1"));
        await DeleteAsync(server, "/copies/1/b");
        Expect(4, await ToolRun.RunAsync(server, "cp", "/copied", "/copies/1"));
        var resumed = await ToolRun.RunAsync(server, "cp", "/copied", "/copies/1", "--resume");
        Assert.Equal("created 1, updated 0, deleted 0, unchanged 2\n", resumed.Text);
        Expect(2, await ToolRun.RunAsync(server, "cp", "/copied", "/copied/a/b"));
    }

    [Fact]
    public async Task Move_that_fails_leaves_one_tree_complete_and_resumes()
    {
        await CreateAsync(server, "/moved", "/moved/a", "/moved/a/b", "/moved/c", "/target");
        string before = await ReadAsync(server, "/moved");

        // The copy fails.
        await using var client = await ConnectAsync(server);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/target/moved", [])).IsOk);
        Assert.True((await client.CreateAsync("/target/moved/c", [], CreateMode.Ephemeral)).IsOk);
        Expect(4, await ToolRun.RunAsync(server, "mv", "/moved", "/target/moved"));
        var failed = await ToolRun.RunAsync(server, "mv", "/moved", "/target/moved", "--resume", "--accept-loss");
        Expect(4, failed);
        Assert.Contains("/moved is complete and unchanged.", failed.Error);
        Assert.Equal(before, await ReadAsync(server, "/moved"));
        Assert.True((await client.DeleteAsync("/target/moved/c")).IsOk);

        // The deletion would fail.
        await SetPermissionsAsync(server, "/moved/a", Permissions.Create | Permissions.Read | Permissions.Admin);
        failed = await ToolRun.RunAsync(server, "mv", "/moved", "/target/moved", "--resume", "--accept-loss");
        Expect(5, failed);
        Assert.Contains("/moved is complete and unchanged.", failed.Error);
        string expected = before.Replace("/a a\n", "/a a world:anyone:Read, Create, Admin\n");
        Assert.Equal(expected, await ReadAsync(server, "/moved"));
        Assert.Equal(expected.Replace("/moved", "/target/moved"), await ReadAsync(server, "/target/moved"));

        await SetPermissionsAsync(server, "/moved/a", Permissions.All);
        Expect(0, await ToolRun.RunAsync(server, "mv", "/moved", "/target/moved", "--resume", "--accept-loss"));
        Assert.Empty(await ReadAsync(server, "/moved"));
        Assert.Equal(before.Replace("/moved", "/target/moved"), await ReadAsync(server, "/target/moved"));
    }

    [Fact]
    public async Task Ephemeral_znodes_are_neither_exported_nor_deleted()
    {
        await using var client = await ConnectAsync(server);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        foreach (string path in new[] { "/live", "/live/kept", "/live/members", "/live/surplus" })
            Assert.True((await client.CreateAsync(path, [])).IsOk);
        using var files = new TemporaryDirectory();
        string file = files.Combine("live.yaml");
        await File.WriteAllTextAsync(file, "/live: ''\n/live/kept: ''\n");
        Assert.True((await client.CreateAsync("/live/members/one", [], CreateMode.Ephemeral)).IsOk);
        Expect(2, await ToolRun.RunAsync(server, "import", file, "--delete"));
        Expect(0, await ToolRun.RunAsync(server, "import", file, "--delete", "--yes"));
        Assert.Equal(["kept", "members"], (await client.GetChildrenAsync("/live")).Value.Order());
        var exported = await ToolRun.RunAsync(server, "export", "/live", "-");
        Assert.Equal("/live: \"\"\n/live/kept: \"\"\n/live/members: \"\"\n", exported.Text);
        Assert.Contains("/live/members/one", exported.Error);
    }

    [Fact]
    public async Task Root_of_the_connection_applies_to_all_commands()
    {
        string rooted = $"{server}/rooted";
        Expect(0, await ToolRun.RunAsync(rooted, "create", "/inner/child", "-p"));
        Expect(0, await ToolRun.RunAsync(rooted, "quota", "/inner", "--count", "7"));
        var quota = await ToolRun.RunAsync(server, "quota", "-o", "json");
        Assert.Contains("\"path\": \"/rooted/inner\"", quota.Text);
    }

    [Theory]
    [InlineData(1, "ls", "/", "--tls-ca", "/nowhere")]
    [InlineData(2, "ls", "--nonsense")]
    [InlineData(2, "ls", "/", "--output", "xml")]
    [InlineData(2, "get", "/a//b")]
    [InlineData(2, "set", "/a")]
    [InlineData(2, "acl", "/a", "world:anyone:x")]
    [InlineData(2, "ls", "/", "--timeout", "-1")]
    [InlineData(2, "export", "/", "")]
    [InlineData(3, "ls", "/missing")]
    [InlineData(4, "create", "/zookeeper")]
    public async Task Errors_have_exit_codes_and_one_line_on_standard_error(int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(server, arguments);
        Expect(exitCode, run);
        Assert.Empty(run.Text);
        Assert.StartsWith("coordination: ", run.Error);
        Assert.Single(run.Error.TrimEnd().Split('\n'), static line => !line.StartsWith("Try '"));
    }

    private static IEnumerable<string> Texts(JsonElement array, string property) =>
        array.EnumerateArray().Select(item => item.GetProperty(property).GetString()!);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await ToolRun.RunAsync(server, arguments);
        Expect(0, run);
        return run.Text;
    }

    public sealed class OnSilo(CoordinatingServers servers)
        : EverydayCommandTests(servers.Silo), IClassFixture<CoordinatingServers>
    {
        // Apache ZooKeeper 3.8.0 returns the Stat of a znode whatever its ACL is.
        [Fact]
        public async Task List_with_metadata_leaves_out_unreadable_children()
        {
            await CreateAsync(servers.Silo, "/mixed", "/mixed/open");
            await CreateAsync(servers.Silo, "/mixed/closed", [], Permissions.Write);
            var run = await ToolRun.RunAsync(servers.Silo, "ls", "-l", "/mixed");
            Expect(5, run);
            Assert.Contains("open", run.Text);
            Assert.Contains("/mixed/closed", run.Error);
        }
    }

    [Trait("Length", "long")]
    public sealed class OnZooKeeper(Servers servers)
        : EverydayCommandTests(servers[ServerKind.ZooKeeper]);
}
