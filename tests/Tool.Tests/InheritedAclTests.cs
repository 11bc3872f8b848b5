using Coordination.Client;
using Coordination.Protocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>A new znode gets the ACL of its parent.</summary>
[Trait("Length", "long")]
public sealed class InheritedAclTests(Servers servers) : IDisposable
{
    private const string Protection = "sasl:ann:cdrwa\n";

    private readonly TemporaryDirectory _files = new();
    private readonly string _root = $"/inherited-{Guid.NewGuid()}";
    private string _server = servers[ServerKind.Silo];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Each_command_copies_the_ACL_unless_it_gets_one(ServerKind server)
    {
        _server = servers[server];
        await SucceedAsync("create", "/", "--acl", "sasl:ann:cdrwa");
        await SucceedAsync("create", "/a");
        await SucceedAsync("txn", "create /b", "create /b/c", "create /d --acl sasl:ann:cr", "create /d/e");
        await SucceedAsync("import", await FileAsync("/f/g: x\n/h: {text: x, acl: [sasl:ann:r]}\n/h/i: x\n/h/i/j: x\n"));
        await SucceedAsync("cp", "/a", "/k/l");
        await ExpectAsync(Protection, "/a", "/b", "/b/c", "/f", "/f/g", "/k");
        await ExpectAsync("sasl:ann:cr\n", "/d/e");
        await ExpectAsync("sasl:ann:r\n", "/h", "/h/i", "/h/i/j");
    }

    [Fact]
    public async Task Import_keeps_an_existing_ACL_and_export_names_an_open_one()
    {
        await SucceedAsync("create", "/", "--acl", "sasl:ann:cdrwa");
        await SucceedAsync("txn", "create /a --acl sasl:ann:rwa", "create /open --acl world:anyone:cdrwa", "create /open/b");
        await SucceedAsync("import", await FileAsync("/a: changed\n"));
        await ExpectAsync("sasl:ann:rwa\n", "/a");

        string exported = _files.Combine("exported.yaml");
        await SucceedAsync("export", "/open", exported);
        await SucceedAsync("rm", "-r", "/open", "--yes");
        await SucceedAsync("import", exported);
        await ExpectAsync("world:anyone:cdrwa\n", "/open", "/open/b");
    }

    [Theory]
    [InlineData("sasl:ann:c", "does not allow reading")]
    [InlineData("sasl:ann:cr,digest:bob:fvr2cB/fjGeAiX8g1aGhUm3ZICk=:cdrwa", "password hash")]
    public async Task Command_that_cannot_copy_changes_nothing_and_says_what_to_pass(string acl, string cause)
    {
        await SucceedAsync("create", "/");
        await SucceedAsync("txn", $"create /p --acl {acl}", "create /source");
        await FailAsync("pass --acl", "create", "/p/a");
        await FailAsync("pass --acl", "create", "/p/a/b", "--parents");
        await FailAsync("pass --acl", "txn", "create /first", "create /p/a");
        await FailAsync("give /p/a an acl in the file", "import", await FileAsync("/first: x\n/p/a: x\n"));
        await SucceedAsync("txn", "create /readable --acl sasl:ann:r");
        await FailAsync("create --parents --acl", "cp", "/readable", "/p/a/b");
        // The ACL of a copy counts as named, so its parents get it if it allows creating children.
        await SucceedAsync("cp", "/source", "/p/copied/b");
        await SucceedAsync("txn", "create /first", "create /p/a --acl sasl:ann:cdrwa");
        await SucceedAsync("import", await FileAsync("/p/a: changed\n"));
        await ExpectAsync(Protection, "/p/a");

        async Task FailAsync(string remedy, params string[] arguments)
        {
            var run = await RunAsync(arguments);
            Expect(5, run);
            Assert.Matches($"the ACL of /p cannot be copied .*{cause}.*{remedy}", run.Error);
        }
    }

    [Fact]
    public async Task Lock_fails_if_its_znode_would_be_open()
    {
        await SucceedAsync("create", "/", "--acl", "sasl:ann:cdr,digest:bob:fvr2cB/fjGeAiX8g1aGhUm3ZICk=:cdrwa");
        var run = await ToolRun.RunAsync(_server + _root, "lock", "/lock", "--sasl", "ann:the secret", "--", "true");
        Expect(5, run);
        Assert.Contains("the ACL of / cannot be copied to a new znode, because the ACL has a password hash", run.Error);
    }

    [Fact]
    public async Task Quota_is_as_protected_as_the_folder_of_quotas()
    {
        await using var client = await CoordinationClient.ConnectAsync(_server);
        await client.CreateAsync(_root);
        await client.CreateAsync($"{_root}/a");
        Acl[] acl = [Acl.ReadOnly, new(Permissions.All, new("sasl", "ann"))];
        await client.CreateAsync($"/zookeeper/quota{_root}", new CreateOptions { Acl = acl });
        Expect(0, await ToolRun.RunAsync(_server, "quota", $"{_root}/a", "--count", "5", "--sasl", "ann:the secret"));
        Assert.Equal(acl, (await client.GetAclAsync($"/zookeeper/quota{_root}/a/zookeeper_limits")).Entries);
    }

    [Fact]
    public async Task Visitor_cannot_change_the_quota_of_a_protected_subtree()
    {
        await using var client = await CoordinationClient.ConnectAsync(_server);
        await client.CreateAsync(_root, new CreateOptions { Acl = [Acl.ReadOnly, new(Permissions.All, new("sasl", "ann"))] });
        var rejected = await ToolRun.RunAsync(_server, "quota", _root, "--hard-count", "0");
        Expect(5, rejected);
        Assert.Contains("needs the permission admin", rejected.Error);
        Expect(0, await ToolRun.RunAsync(_server, "quota", _root, "--hard-count", "5", "--sasl", "ann:the secret"));
        Expect(5, await ToolRun.RunAsync(_server, "quota", _root, "--hard-count", "0"));
        Expect(5, await ToolRun.RunAsync(_server, "quota", _root, "--delete"));
        await SucceedAsync("create", "/a");
    }

    private Task<ToolRun> RunAsync(params string[] arguments) =>
        ToolRun.RunAsync(_server + _root, [.. arguments, "--sasl", "ann:the secret"]);

    private async Task SucceedAsync(params string[] arguments) => Expect(0, await RunAsync(arguments));

    private async Task ExpectAsync(string acl, params string[] paths)
    {
        foreach (string path in paths)
            Assert.Equal((path, acl), (path, (await RunAsync("acl", path)).Text));
    }

    private async Task<string> FileAsync(string text)
    {
        string file = _files.Combine("znodes.yaml");
        await File.WriteAllTextAsync(file, text);
        return file;
    }
}
