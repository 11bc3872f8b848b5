using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class DataCopyTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo, ServerKind.ZooKeeper)]
    [InlineData(ServerKind.ZooKeeper, ServerKind.Silo)]
    public async Task Mirror_makes_a_tree_on_another_server_equal(ServerKind source, ServerKind target)
    {
        string root = $"/mirrored-from-{source}";
        await CreateAsync(servers[source], root, $"{root}/a", $"{root}/a/b", $"{root}/c");
        await CreateAsync(servers[target], root, $"{root}/a", $"{root}/old", $"{root}/old/older");
        await SetPermissionsAsync(servers[source], $"{root}/a", Permissions.Read);
        Expect(2, await ToolRun.RunAsync(servers[source], "mirror", root, root, "--to", servers[target]));
        var run = await ToolRun.RunAsync(servers[source], "mirror", root, root, "--to", servers[target], "--yes");
        Expect(0, run);
        Assert.Equal("created 2, updated 1, deleted 2, unchanged 1\n", run.Text);
        Assert.Equal(await ReadAsync(servers[source], root), await ReadAsync(servers[target], root));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Move_rejects_a_tree_with_ephemeral_znodes(ServerKind server)
    {
        await using var client = await ConnectAsync(servers[server]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/occupied", [])).IsOk);
        Assert.True((await client.CreateAsync("/occupied/member", [], CreateMode.Ephemeral)).IsOk);
        Expect(4, await ToolRun.RunAsync(servers[server], "mv", "/occupied", "/vacated"));
        Assert.Empty(await ReadAsync(servers[server], "/vacated"));
        Assert.True((await client.ExistsAsync("/occupied/member")).IsOk);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Copy_recognizes_its_own_servers(ServerKind server)
    {
        string address = servers[server];
        await CreateAsync(address, "/own", "/own/a");
        Expect(2, await ToolRun.RunAsync(address, "mv", "/own", "/own", "--to", address, "--resume"));
        Expect(2, await ToolRun.RunAsync($"{address}/own", "cp", "/", "/a/b", "--to", $"{address}/own"));
        Expect(2, await ToolRun.RunAsync(address, "mirror", "/", "/own-backup", "--to", address, "--yes"));
        Assert.Equal("/own own\n/own/a a\n", await ReadAsync(address, "/own"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Mirror_changes_nothing_if_the_answer_is_no(ServerKind server)
    {
        await CreateAsync(servers[server], "/asked", "/asked/a", "/unasked", "/unasked/old");
        var run = await ToolRun.RunInTerminalAsync(servers[server], "n\\n", "coordination mirror /asked /unasked");
        Assert.Contains("nothing was changed", run.Text);
        Assert.Equal(1, run.ExitCode);
        Assert.Equal("/unasked unasked\n/unasked/old old\n", await ReadAsync(servers[server], "/unasked"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Mirror_rejects_an_ephemeral_source(ServerKind server)
    {
        await CreateAsync(servers[server], "/kept", "/kept/a");
        await using var client = await ConnectAsync(servers[server]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/fleeting", [], CreateMode.Ephemeral)).IsOk);
        Expect(4, await ToolRun.RunAsync(servers[server], "mirror", "/fleeting", "/kept", "--yes"));
        Assert.Equal("/kept kept\n/kept/a a\n", await ReadAsync(servers[server], "/kept"));
    }
}
