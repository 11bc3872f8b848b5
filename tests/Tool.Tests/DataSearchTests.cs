using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class DataSearchTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Searches_report_znodes_that_they_cannot_read(ServerKind server)
    {
        await CreateAsync(servers[server], "/partly", "/partly/text");
        await CreateAsync(servers[server], "/partly/closed", [], Permissions.Write);
        var run = await ToolRun.RunShellAsync(servers[server], """
            for command in 'find /partly' 'grep text /partly' 'du /partly'; do coordination $command 2>&1 >/dev/null; echo $?; done
            """);
        string[] lines = run.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["5", "5", "5"], [lines[1], lines[3], lines[5]]);
        Assert.All([lines[0], lines[2], lines[4]], static line => Assert.StartsWith("coordination: the ACL of /partly/closed", line));
    }

    [Theory]
    [InlineData("grep", "(")]
    [InlineData("grep", "(a)\\1")]
    [InlineData("du", "--top", "0")]
    [InlineData("find", "--min-size", "-1")]
    public async Task Invalid_conditions_are_usage_errors(params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], arguments);
        Assert.Equal(2, run.ExitCode);
        Assert.StartsWith("coordination: ", run.Error);
    }
}
