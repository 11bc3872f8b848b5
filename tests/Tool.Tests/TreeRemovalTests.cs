using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class TreeRemovalTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Removal_of_many_znodes_succeeds_below_a_root(ServerKind server)
    {
        // Without the root, the paths fit into one transaction.
        string root = $"/{new string('r', 250)}";
        var children = Enumerable.Range(1000, 480).Select(number => $"{root}/large/{number}{new string('x', 2000)}");
        await CreateAsync(servers[server], [root, $"{root}/large", .. children]);
        Expect(0, await ToolRun.RunAsync(servers[server] + root, "rm", "-r", "/large", "--yes"));
        Assert.Equal("", (await ToolRun.RunAsync(servers[server] + root, "ls", "/")).Text);
    }
}
