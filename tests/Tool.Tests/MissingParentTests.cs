using Coordination.Client;
using Coordination.Protocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>The ACLs of the znodes that <c>create --parents</c> adds.</summary>
[Trait("Length", "long")]
public sealed class MissingParentTests(Servers servers)
{
    private readonly string _root = $"/parents-{Guid.NewGuid()}";

    [Theory]
    [InlineData(ServerKind.Silo, "sasl:ann:cdrwa", "sasl:ann:cdrwa\n")]
    [InlineData(ServerKind.ZooKeeper, "world:anyone:r", "sasl:ann:cdrwa\n")]
    [InlineData(ServerKind.Silo, "world:anyone:cdrw", "sasl:ann:cdrwa\n")]
    public async Task Parents_below_a_protected_root_are_protected(ServerKind server, string acl, string expected)
    {
        await using var stranger = await CoordinationClient.ConnectAsync(servers[server]);
        await ProtectRootAsync(stranger, Permissions.All);
        var run = await RunAsync(servers[server] + _root, "create", "/conf/job/cron", "--parents", "--acl", acl);
        Assert.Equal("", run.Error);
        Assert.Equal(expected, (await RunAsync(servers[server], "acl", $"{_root}/conf")).Text);
        await Assert.ThrowsAsync<AccessDeniedException>(async () => await stranger.CreateAsync($"{_root}/conf/job/table", "x"));
    }

    [Fact]
    public async Task Open_parents_beside_an_ACL_cause_a_warning()
    {
        await using var stranger = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        var run = await RunAsync(servers[ServerKind.Silo], "create", $"{_root}/job/cron", "--parents", "--acl", "world:anyone:r");
        Assert.Matches($"every client may change the new parents .*{_root}/job;", run.Error);
        Assert.Equal(Acl.Open, Assert.Single((await stranger.GetAclAsync($"{_root}/job")).Entries));
    }

    [Theory]
    [InlineData(Permissions.Create, "--acl", "sasl:ann:cdrwa")]
    [InlineData(Permissions.All, "--acl", "world:anyone:cdrwa")]
    [InlineData(Permissions.All)]
    public async Task Parents_are_never_open_below_a_protected_znode(Permissions ofRoot, params string[] options)
    {
        await using var stranger = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        await ProtectRootAsync(stranger, ofRoot);
        var run = await RunAsync(servers[ServerKind.Silo], ["create", $"{_root}/job/cron", "--parents", .. options]);
        Assert.Equal("", run.Error);
        Assert.Equal("sasl:ann:cdrwa\n", (await RunAsync(servers[ServerKind.Silo], "acl", $"{_root}/job")).Text);
    }

    [Fact]
    public async Task Missing_root_gets_the_ACL_of_the_znode_above_it()
    {
        await using var stranger = await CoordinationClient.ConnectAsync(servers[ServerKind.Silo]);
        await ProtectRootAsync(stranger, Permissions.All);
        await RunAsync($"{servers[ServerKind.Silo]}{_root}/team/app", "create", "/job", "--parents");
        string[] paths = ["/team", "/team/app", "/team/app/job"];
        foreach (string path in paths)
            Assert.Equal("sasl:ann:cdrwa\n", (await RunAsync(servers[ServerKind.Silo], "acl", _root + path)).Text);
    }

    [Fact]
    public async Task Missing_root_is_created_without_a_warning() =>
        Assert.Equal("", (await RunAsync(servers[ServerKind.Silo] + _root, "create", "/job/cron", "--parents")).Error);

    private static async Task<ToolRun> RunAsync(string server, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(server, [.. arguments, "--sasl", "ann:the secret"]);
        Expect(0, run);
        return run;
    }

    private async Task ProtectRootAsync(CoordinationClient client, Permissions permissions) =>
        await client.CreateAsync(_root, "", new CreateOptions { Acl = [new(permissions, new("sasl", "ann"))] });
}
