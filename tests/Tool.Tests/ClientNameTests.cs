using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Tool.Tests;

/// <summary>The names of clients in <c>locks</c> and <c>sessions</c>.</summary>
[Trait("Length", "long")]
public sealed class ClientNameTests(CoordinatingServers servers) : IClassFixture<CoordinatingServers>
{
    // It resembles the rest of a line of cons.
    private const string Name = "Büro [1](sid=0x1,to=5) name=2";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Locks_and_sessions_show_the_name(bool asksAdminServer)
    {
        var options = new CoordinationClientOptions { ConnectionString = servers.Silo, ClientName = Name };
        await using var client = await CoordinationClient.ConnectAsync(options);
        await using var held = await new DistributedLock(client, "/named").AcquireAsync();
        string[] source = asksAdminServer ? ["--admin-port", $"{servers.AdminPort}"] : [];
        foreach (string[] command in (string[][])[["locks", "/named", .. source], ["sessions", .. source]])
        {
            string[] lines = (await ToolRun.RunAsync(servers.Silo, command)).Text.Split('\n');
            Assert.EndsWith("  CLIENT", lines[0]);
            Assert.EndsWith($"  {Name}", lines.Single(line => line.Contains($"{client.Session}")));
            var row = JsonNode.Parse((await ToolRun.RunAsync(servers.Silo, [.. command, "-o", "json"])).Text)!.AsArray()
                .Single(one => (string?)one!["session"] == $"{client.Session}")!;
            Assert.Equal(Name, (string?)row["clientName"]);
            Assert.StartsWith("127.0.0.1:", (string?)row["address"]);
        }
    }

    [Theory]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.Postgres)]
    public async Task Locks_finds_a_holder_on_another_silo(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        var options = new CoordinationClientOptions { ConnectionString = cluster.Silos[1].HostAndPort, ClientName = Name };
        await using var client = await CoordinationClient.ConnectAsync(options);
        await using var held = await new DistributedLock(client, "/elsewhere").AcquireAsync();
        await using (var reader = await cluster.ConnectAsync(0))
            await reader.SyncAsync("/");

        var run = await ToolRun.RunAsync(cluster.Silos[0].HostAndPort, "locks", "/elsewhere", "-o", "json");

        var holder = Assert.Single(JsonNode.Parse(run.Text)!.AsArray())!;
        Assert.Equal("", run.Error);
        Assert.StartsWith("127.0.0.1:", (string?)holder["address"]);
        Assert.Equal(Name, (string?)holder["clientName"]);
    }

    [Fact]
    public async Task Tool_names_itself_by_machine_and_process()
    {
        var run = await CoordinatingShell.RunAsync(servers.Silo, """
            coordination lock /default -- coordination locks /default -o json
            """);
        var holder = JsonNode.Parse(run.Text)![0]!;
        string[] stored = ((string)holder["text"]!).Split('/');
        Assert.Equal(Environment.MachineName, stored[0]);
        Assert.Equal($"coordination@{stored[0]}:{stored[1]}", (string?)holder["clientName"]);

        run = await CoordinatingShell.RunAsync(servers.Silo, """
            coordination cron /default-job '* * * * * *' -- sh -c 'echo >started; exec sleep 300' &
            until [ -s started ]; do sleep 0.1; done
            coordination jobs /default-job -o json
            kill $!; wait
            """);
        Assert.Matches($@"^{Environment.MachineName}:\d+$", (string?)JsonNode.Parse(run.Text)![0]!["running"]![0]!["owner"]);
    }
}
