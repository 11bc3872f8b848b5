using System.Text.Json;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>How <c>locks</c>, <c>leaders</c> and <c>sessions</c> show the clients of other libraries.</summary>
[Trait("Length", "long")]
public sealed class CoordinatingContenderTests(CoordinatingHolders holders) : IClassFixture<CoordinatingHolders>
{
    private readonly Servers _servers = holders.Servers;

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Kazoo_clients_are_shown_in_the_order_of_their_queues(ServerKind server)
    {
        Assert.Equal(
            [
                "/kazoo/election lock holds first", "/kazoo/election lock waits second",
                "/kazoo/lock lock holds one", "/kazoo/lock lock waits two",
                "/kazoo/semaphore semaphore holds a", "/kazoo/semaphore semaphore holds b",
                "/kazoo/semaphore semaphore waits b'c'",
                "/kazoo/shared read holds reader 1", "/kazoo/shared read holds reader 2",
                "/kazoo/shared lock waits writer", "/kazoo/shared read waits reader 3",
            ],
            await ReadAsync(server, "locks", "/kazoo"));
        Assert.Equal(
            ["/kazoo/election lock holds first", "/kazoo/election lock waits second"],
            await ReadAsync(server, "leaders", "/kazoo/election"));
        Assert.Equal(3, (await ReadAsync(server, "locks", "/kazoo/semaphore")).Length);
        Assert.Equal(4, (await ToolRun.RunAsync(_servers[server], "lock", "/kazoo/lock", "--wait", "0", "--", "true")).ExitCode);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Curator_clients_are_shown_in_the_order_of_their_queues(ServerKind server)
    {
        Assert.Equal(
            [
                "/curator/mutex lock holds one", "/curator/mutex lock waits two",
                "/curator/selector lock holds selected",
                "/curator/semaphore semaphore holds a", "/curator/semaphore semaphore holds b",
                "/curator/semaphore semaphore waits c", "/curator/semaphore semaphore waits d",
                "/curator/shared read holds reader", "/curator/shared write waits writer",
                "/curator/shared read waits late reader",
            ],
            await ReadAsync(server, "locks", "/curator"));
        Assert.Equal(
            [
                "/curator/latch latch holds first", "/curator/latch latch waits second",
                "/curator/mutex lock holds one", "/curator/mutex lock waits two", "/curator/selector lock holds selected",
            ],
            await ReadAsync(server, "leaders", "/curator"));
        var mutex = await ToolRun.RunAsync(_servers[server], "lock", "/curator/mutex", "--wait", "0", "--", "true");
        Assert.Equal(4, mutex.ExitCode);
        var latch = await ToolRun.RunAsync(_servers[server], "elect", "/curator/latch", "--wait", "1", "--", "true");
        Assert.Equal(4, latch.ExitCode);
    }

    [Fact]
    public async Task Address_is_unknown_where_the_server_does_not_permit_cons()
    {
        var run = await ToolRun.RunAsync(_servers[ServerKind.Silo], "locks", "/kazoo/lock");
        Assert.Equal(0, run.ExitCode);
        Assert.Equal(2, run.Text.Split('\n').Count(static line => line.Contains(" unknown ")));
        string problem = $"{_servers[ServerKind.Silo]} does not permit the four-letter word 'cons'";
        Assert.Contains(problem, run.Error);
        var sessions = await ToolRun.RunAsync(_servers[ServerKind.Silo], "sessions");
        Assert.Contains(
            sessions.Text.Split('\n'), static line => line.EndsWith(" unknown           1", StringComparison.Ordinal));
        Assert.Contains(problem, sessions.Error);
    }

    [Fact]
    public async Task Sessions_are_listed_although_the_root_is_protected()
    {
        await using var silo = await SiloProcess.StartAsync(new());
        await using var client = await DataTesting.ConnectAsync(silo.HostAndPort);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/owned", [], CreateMode.Ephemeral)).IsOk);
        DataTesting.Expect(0, await ToolRun.RunAsync(silo.HostAndPort, "acl", "/", "ip:10.0.0.1:cdrwa"));

        var run = await ToolRun.RunAsync(silo.HostAndPort, "sessions", "-o", "json");

        DataTesting.Expect(0, run);
        Assert.Contains("/owned", run.Text);
    }

    [Fact]
    public async Task Sessions_have_addresses_and_ephemeral_znodes()
    {
        string server = _servers[ServerKind.ZooKeeper];
        var locks = await ToolRun.RunAsync(server, "locks", "/kazoo/lock", "-o", "json");
        Assert.Empty(locks.Error);
        var holder = JsonDocument.Parse(locks.Text).RootElement[0];
        var sessions = JsonDocument.Parse((await ToolRun.RunAsync(server, "sessions", "-o", "json")).Text).RootElement;
        string id = holder.GetProperty("session").GetString()!;
        var session = sessions.EnumerateArray().Single(session => session.GetProperty("session").ValueEquals(id));
        Assert.StartsWith("127.0.0.1:", holder.GetProperty("address").GetString());
        Assert.Equal(holder.GetProperty("address").GetString(), session.GetProperty("address").GetString());
        Assert.Equal(server, session.GetProperty("server").GetString());
        Assert.Equal(10_000, session.GetProperty("timeout").GetInt32());
        var ephemeral = session.GetProperty("ephemerals").EnumerateArray().Single();
        Assert.Equal(holder.GetProperty("znode").GetString(), ephemeral.GetString());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Unreadable_znodes_are_reported(ServerKind server)
    {
        await CreateAsync(_servers[server], "/unlisted", "/unlisted/open");
        await CreateAsync(_servers[server], "/unlisted/closed", [], Permissions.Write);
        await CreateAsync(_servers[server], "/unlisted/open/lock-0000000000", [], Permissions.Write);
        var run = await CoordinatingShell.RunAsync(_servers[server], """
            exec 3>&1 >/dev/null
            for command in 'locks /unlisted' 'leaders /unlisted -o json' sessions 'sessions -o json'; do
              coordination $command 2>errors
              echo "$? $(grep -c 'ACL.* not allow reading' errors)" >&3
            done
            """);
        Assert.Equal("5 1\n5 1\n5 1\n5 1\n", run.Text);
    }

    private async Task<string[]> ReadAsync(ServerKind server, string command, string path)
    {
        var run = await ToolRun.RunAsync(_servers[server], command, path, "-o", "json");
        Assert.True(run.ExitCode == 0, run.Error);
        return
        [
            .. JsonDocument.Parse(run.Text).RootElement.EnumerateArray().Select(static row => string.Join(
                ' ', ((string[])["path", "type", "state", "text"]).Select(name => row.GetProperty(name).GetString()))),
        ];
    }
}
