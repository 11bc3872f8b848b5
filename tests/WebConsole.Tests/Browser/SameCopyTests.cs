using Coordination.Client.Recipes;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;
using RawZooKeeperClient = Coordination.Testing.RawProtocol.RawZooKeeperClient;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>Each case of a copy, a move and a restore runs through both the tool and the console.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class SameCopyTests(SharedServers servers)
{
    public static TheoryData<Interface> Both => [Interface.Tool, Interface.Console];

    public static TheoryData<Interface, ServerKind> Everywhere => new()
    {
        { Interface.Tool, ServerKind.Silo }, { Interface.Console, ServerKind.Silo },
        { Interface.Tool, ServerKind.ZooKeeper }, { Interface.Console, ServerKind.ZooKeeper },
    };

    [Theory]
    [MemberData(nameof(Everywhere))]
    public async Task Copy_and_move_continue_the_sequential_numbers(Interface kind, ServerKind server)
    {
        var console = await servers.GetAsync(server);
        string root = await console.CreateRootAsync();
        await using var user = await Operator.OpenAsync(servers, console, kind);
        await console.Client.EnsurePathAsync($"{root}/a/emptied");
        await console.Client.DeleteAsync(await NextAsync(console, $"{root}/a/emptied"));
        for (int number = 1; number < 5; number++)
        {
            string child = await NextAsync(console, $"{root}/a");
            if (number != 2)
                await console.Client.DeleteAsync(child);
        }

        (await user.CopyAsync($"{root}/a", $"{root}/copy")).Expect(true);
        (await user.MoveAsync($"{root}/a", $"{root}/moved", acceptsLoss: server == ServerKind.ZooKeeper)).Expect(true);

        foreach (string parent in (string[])[$"{root}/copy", $"{root}/moved"])
        {
            Assert.Equal(["emptied", "item-0000000002"], (await console.Client.GetChildrenAsync(parent)).Names.Order());
            Assert.Equal($"{parent}/item-0000000005", await NextAsync(console, parent));
            Assert.Equal($"{parent}/emptied/item-0000000001", await NextAsync(console, $"{parent}/emptied"));
        }
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Move_keeps_a_large_counter_on_a_silo(Interface kind)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        byte[] file = System.Text.Encoding.UTF8.GetBytes($"{root}/a/item-0005000000: x");
        Assert.Empty((await ToolRun.RunWithInputAsync(console.Server.HostAndPort, file, "import", "-")).Error);
        await using var user = await Operator.OpenAsync(servers, console, kind);
        (await user.MoveAsync($"{root}/a", $"{root}/b")).Expect(true);
        Assert.Equal($"{root}/b/item-0005000001", await NextAsync(console, $"{root}/b"));
    }

    [Fact]
    public async Task Moved_znodes_expire_and_keep_their_quota()
    {
        await using var console = await StartAsync(ServerKind.Silo, "--container-check-interval", "200");
        var client = console.Client;
        foreach (var kind in Enum.GetValues<Interface>())
        {
            string root = await console.CreateRootAsync(), moved = $"{root}/new/place";
            await using var user = await Operator.OpenAsync(servers, console, kind);
            await client.EnsurePathAsync($"{root}/old/limited");
            // The children keep both znodes until the move is done.
            await client.BeginTransaction()
                .Create($"{root}/old/container", default, CreateOptions.Container).Create($"{root}/old/container/child")
                .Create($"{root}/old/token", default, CreateOptions.WithTimeToLive(TimeSpan.FromSeconds(2)))
                .Create($"{root}/old/token/child").CommitAsync();
            await SetQuotaAsync(console, $"{root}/old/limited");

            (await user.MoveAsync($"{root}/old", moved)).Expect(true);

            (await user.ShowAsync($"{moved}/container")).Expect(true, "container");
            (await user.ShowAsync($"{moved}/token")).Expect(true, kind == Interface.Tool ? "2000 ms" : "time to live of 2 s");
            (await user.ShowAsync(moved)).Expect(true, "persistent");
            Assert.Null(await client.ExistsAsync($"/zookeeper/quota{root}/old"));
            await using var other = await console.ConnectAsync();
            await other.CreateAsync($"{moved}/limited/second", "");
            await Assert.ThrowsAnyAsync<CoordinationException>(async () => await other.CreateAsync($"{moved}/limited/third", ""));
            await client.DeleteAsync($"{moved}/container/child");
            await client.DeleteAsync($"{moved}/token/child");
            await Wait.UntilAsync(async () => (await client.GetChildrenAsync(moved)).Names is ["limited"]);
        }
    }

    [Theory]
    [MemberData(nameof(Everywhere))]
    public async Task Move_that_would_lose_a_property_needs_consent(Interface kind, ServerKind server)
    {
        var console = await servers.GetAsync(server);
        string root = await console.CreateRootAsync();
        await using var user = await Operator.OpenAsync(servers, console, kind);
        foreach (string path in (string[])[$"{root}/a", $"{root}/b"])
        {
            await console.Client.CreateAsync(path, "");
            await SetQuotaAsync(console, path);
        }

        var rejected = (await user.MoveAsync($"{root}/a", $"{root}/b/a")).Expect(false, $"{root}/b has a quota");
        Assert.Equal(server == ServerKind.ZooKeeper, rejected.Text.Contains("does not report the types"));
        Assert.Equal(2, await console.Client.CountDescendantsAsync(root));

        (await user.MoveAsync($"{root}/a", $"{root}/b/a", acceptsLoss: true)).Expect(true);
        Assert.Null(await console.Client.ExistsAsync($"{root}/a"));
        (await user.MoveAsync($"{root}/b", $"{root}/c", acceptsLoss: true)).Expect(true);
        Assert.NotNull(await console.Client.ExistsAsync($"/zookeeper/quota{root}/c/zookeeper_limits"));
    }

    [Theory]
    [MemberData(nameof(Everywhere))]
    public async Task Copy_keeps_null_data_and_a_read_only_ACL(Interface kind, ServerKind server)
    {
        var console = await servers.GetAsync(server);
        string root = await console.CreateRootAsync();
        await using var raw = await RawZooKeeperClient.ConnectAsync(console.Server.ClientEndPoint);
        Assert.True((await raw.CreateAsync($"{root}/a", null)).IsOk);
        Assert.True((await raw.CreateAsync($"{root}/a/empty", [])).IsOk);
        await console.Client.SetAclAsync($"{root}/a", [Acl.ReadOnly]);
        await using var user = await Operator.OpenAsync(servers, console, kind);

        (await user.CopyAsync($"{root}/a", $"{root}/b")).Expect(true);

        Assert.Equal([Acl.ReadOnly], (await console.Client.GetAclAsync($"{root}/b")).Entries);
        Assert.True((await console.Client.GetDataAsync($"{root}/b")).Data.Equals(default));
        Assert.False((await console.Client.GetDataAsync($"{root}/b/empty")).Data.Equals(default));
        (await user.CopyAsync($"{root}/a", $"{root}/a/below")).Expect(false, "contain each other");
        (await user.CopyAsync($"{root}/a", "/zookeeper/a")).Expect(false, "belongs to the server");
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Restore_keeps_the_other_users_of_the_ACL(Interface kind)
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/secret";
        Acl[] acl = [new(Permissions.All, DigestOf("editor")), new(Permissions.Read, DigestOf("second"))];
        await using var user = await Operator.OpenAsync(servers, console, kind);
        await console.Client.CreateAsync(path, "old", new CreateOptions { Acl = acl, Mode = CreateMode.Container });
        await console.Client.DeleteAsync(path);

        (await user.RestoreAsync(path)).Expect(true);
        Assert.Equal(acl, (await console.Client.GetAclAsync(path)).Entries);
        (await user.ShowAsync(path)).Expect(true, "container");
    }

    [Theory]
    [MemberData(nameof(Everywhere))]
    public async Task Move_deletes_nothing_if_an_ACL_forbids_one_deletion(Interface kind, ServerKind server)
    {
        var console = await servers.GetAsync(server);
        string root = await console.CreateRootAsync();
        await console.Client.EnsurePathAsync($"{root}/a/free");
        await console.Client.EnsurePathAsync($"{root}/a/locked/child");
        Acl[] acl = [new(Permissions.Read | Permissions.Create | Permissions.Admin, Acl.Open.Identity)];
        await console.Client.SetAclAsync($"{root}/a/locked", acl);
        await using var user = await Operator.OpenAsync(servers, console, kind);

        (await user.MoveAsync($"{root}/a", $"{root}/b", acceptsLoss: server == ServerKind.ZooKeeper)).Expect(false, "locked");

        Assert.Equal(3, await console.Client.CountDescendantsAsync($"{root}/a"));
    }

    [Theory]
    [MemberData(nameof(Both))]
    public async Task Restored_element_of_a_queue_keeps_its_id(Interface kind)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var queue = new DistributedQueue(console.Client, $"{root}/queue", $"{root}/claims");
        await using var user = await Operator.OpenAsync(servers, console, kind);
        var id = await queue.PutAsync("order"u8.ToArray());
        string name = Assert.Single((await console.Client.GetChildrenAsync($"{root}/queue")).Names);
        await console.Client.DeleteAsync($"{root}/queue/{name}");

        (await user.RestoreAsync($"{root}/queue/{name}")).Expect(true);

        Assert.Equal(id, (await Wait.ForAsync(queue.TakeAsync())).Id);
    }

    private static async Task<string> NextAsync(ConsoleUnderTest console, string parent) =>
        (await console.Client.CreateAsync($"{parent}/item-", "", CreateOptions.PersistentSequential)).Path;

    private static async Task SetQuotaAsync(ConsoleUnderTest console, string path) =>
        Assert.Empty((await ToolRun.RunAsync(console.Server.HostAndPort, "quota", path, "--hard-count", "2")).Error);
}
