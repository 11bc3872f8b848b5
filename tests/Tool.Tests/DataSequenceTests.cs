using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>The numbers of sequential znodes in copies.</summary>
[Trait("Length", "long")]
public sealed class DataSequenceTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo, "cp")]
    [InlineData(ServerKind.Silo, "mv")]
    [InlineData(ServerKind.ZooKeeper, "cp")]
    [InlineData(ServerKind.ZooKeeper, "mirror", "--yes")]
    public async Task Copy_continues_the_numbers(ServerKind server, string command, params string[] options)
    {
        string source = $"/numbered-{command}";
        string target = $"{source}-copy";
        await CreateAsync(
            servers[server], source, $"{source}/item-0000000000", $"{source}/item-0000000001", $"{source}/item-0000000002",
            $"{source}/emptied", $"{source}/emptied/item-0000000000");
        await DeleteAsync(servers[server], $"{source}/item-0000000000");
        await DeleteAsync(servers[server], $"{source}/item-0000000002");
        await DeleteAsync(servers[server], $"{source}/emptied/item-0000000000");
        // The copy's ACL forbids the deletions that advance its counter.
        await SetPermissionsAsync(servers[server], $"{source}/emptied", Permissions.Read | Permissions.Create);
        string content = await ReadAsync(servers[server], source);

        var run = await ToolRun.RunAsync(servers[server], [command, source, target, .. options]);
        Expect(0, run);
        Assert.Equal(server == ServerKind.Silo, run.Error.Length == 0);
        Assert.Equal(content.Replace(source, target).Split('\n')[1..], (await ReadAsync(servers[server], target)).Split('\n')[1..]);
        Assert.Equal(4, await NextNumberAsync(server, target));
        Assert.Equal(1, await NextNumberAsync(server, $"{target}/emptied"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Import_continues_after_the_highest_number_also_if_repeated(ServerKind server)
    {
        for (int i = 0; i < 2; i++)
            Assert.Empty((await ImportAsync(server, "/imported/b-0000001234: x\n/imported/a-0000000007: y\n")).Error);
        Assert.Equal(1235, await NextNumberAsync(server, "/imported"));
    }

    [Fact]
    public async Task Import_warns_of_a_large_counter_and_advances_the_others()
    {
        var run = await ImportAsync(ServerKind.ZooKeeper, "/far/a-0005000000: x\n/near/a-0000000005: y\n");
        Assert.StartsWith("coordination: warning: the sequence counter of /far is too low: ", run.Error);
        Assert.Equal(6, await NextNumberAsync(ServerKind.ZooKeeper, "/near"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Import_warns_if_the_acl_of_an_existing_parent_protects_the_counter(ServerKind server)
    {
        await CreateAsync(servers[server], "/append-only", [], Permissions.Read | Permissions.Create);
        var run = await ImportAsync(server, "/append-only/a-0000000005: x\n");
        Assert.Contains("/append-only is too low: its ACL does not allow", run.Error);
        Assert.Equal("/append-only  world:anyone:Read, Create\n/append-only/a-0000000005 x world:anyone:Read, Create\n",
            await ReadAsync(servers[server], "/append-only"));
    }

    [Fact]
    public async Task Move_deletes_nothing_if_the_other_server_cannot_take_the_counter()
    {
        await ImportAsync(ServerKind.Silo, "/busy/a-0005000000: x\n");
        string[] move = ["mv", "/busy", "/busy", "--to", servers[ServerKind.ZooKeeper]];
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], move);
        Expect(4, run);
        Assert.Matches("/busy is too low: .*add --accept-loss", run.Error);
        Assert.NotEmpty(await ReadAsync(servers[ServerKind.Silo], "/busy"));

        Expect(0, await ToolRun.RunAsync(servers[ServerKind.Silo], [.. move, "--resume", "--accept-loss"]));
        Assert.Empty(await ReadAsync(servers[ServerKind.Silo], "/busy"));
    }

    [Fact]
    public async Task Move_deletes_nothing_if_the_other_server_has_no_times_to_live()
    {
        await using var target =
            await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--extended-types-enabled", "false"] });
        string source = servers[ServerKind.Silo];
        Expect(0, await ToolRun.RunAsync(source, "txn", "create /leased", "create /leased/a --ttl 1h", "create /leased/a/b"));
        var run = await ToolRun.RunAsync(source, "mv", "/leased", "/leased", "--to", target.HostAndPort);
        Expect(4, run);
        Assert.Contains("allows no time to live", run.Error);
        Assert.Equal(await ReadAsync(source, "/leased"), await ReadAsync(target.HostAndPort, "/leased"));

        run = await ToolRun.RunAsync(source, "mv", "/leased", "/leased", "--to", target.HostAndPort, "--resume");
        Expect(4, run);
        Assert.Contains("/leased/a keep their own type", run.Error);
    }

    private async Task<ToolRun> ImportAsync(ServerKind server, string text)
    {
        var run = await ToolRun.RunWithInputAsync(servers[server], System.Text.Encoding.UTF8.GetBytes(text), "import", "-");
        Expect(0, run);
        return run;
    }

    private async Task<int> NextNumberAsync(ServerKind server, string parent)
    {
        await using var client = await ConnectAsync(servers[server]);
        Assert.True((await client.CreateAsync($"{parent}/next-", [], CreateMode.PersistentSequential)).IsOk);
        string name = (await client.GetChildrenAsync(parent)).Value.Single(static name => name.StartsWith("next-"));
        return int.Parse(name[^10..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
