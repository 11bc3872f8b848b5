using System.Net;
using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Cluster.Tests.Load;

namespace Coordination.Cluster.Tests;

/// <summary><c>coordination drain</c> and <c>coordination rebalance</c> move connections, and end no session.</summary>
[Trait("Length", "long")]
public sealed class BalanceTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Superuser = "super:test", SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

    private readonly List<(CoordinationClient Client, long Session)> _clients = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Select(static one => one.Client.DisposeAsync().AsTask()));

    [Theory]
    [ClusteredModes]
    public async Task Clients_leave_a_drained_silo_and_return_with_a_rebalance(ClusterMode mode)
    {
        int http = FreePort.Take();
        await using var cluster = await TestCluster.StartAsync(
            mode, ClusterOptions.LongTimeouts with { Arguments = silo => ["--http-port", silo == 0 ? $"{http}" : "0"] });
        string drained = cluster.Silos[0].HostAndPort, other = cluster.Silos[1].HostAndPort;
        string all = string.Join(',', cluster.EndPoints);
        await WaitUntilAllAreKnownAsync(cluster, other);
        await ConnectAsync(all, count: 60);
        await ConnectAsync(drained);
        await using var balancer = new TcpProxy(cluster.EndPoints[0]);
        await ConnectAsync($"{balancer.EndPoint}");

        var drain = await RunAsync(other, 1, "drain", drained);

        // These two know no other silo.
        Assert.Equal((2, 2), (After(drain)[drained], (int)drain["returned"]!));
        Assert.Equal(62, After(drain).Values.Sum());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await ReadinessAsync(http));
        Assert.Equal([true, false, false], (await RunAsync(all, 0, "status"))["servers"]!.AsArray().Select(IsDraining));
        Assert.Equal(2, After(await RunAsync(other, 0, "rebalance"))[drained]);

        await RunAsync(other, 0, "drain", "--end", drained);
        Assert.Equal(HttpStatusCode.OK, await ReadinessAsync(http));
        var rebalance = await RunAsync(other, 0, "rebalance", "--rate", "10");

        // Each client that is disconnected arrives at the silo with room.
        Assert.All(After(rebalance).Values, static count => Assert.InRange(count, 20, 21));
        Assert.Equal((18, 0), ((int)rebalance["disconnected"]!, (int)rebalance["returned"]!));
        Assert.Equal(0, (int)(await RunAsync(other, 0, "rebalance"))["disconnected"]!);
        await AssertSessionsContinueAsync();
        await DisposeAsync();
    }

    [Fact]
    public async Task Drain_keeps_all_guarantees_and_needs_force_while_a_server_is_missing()
    {
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Ensemble, ClusterOptions.LongTimeouts);
        string leader = cluster.Silos[await cluster.FindLeaderAsync()].HostAndPort;
        // Until its next reading of the table of silos, the leader counts the last one as missing.
        await Wait.UntilAsync(async () => (await ToolRun.RunAsync(leader, "rebalance")).ExitCode == 0);
        await using var load = await WriteLoad.StartAsync(
            cluster, new LoadOptions { ClientsPerSilo = 4, SessionTimeout = TimeSpan.FromSeconds(30) });

        // A name of two silos does not say which one to drain.
        int port = FreePort.Take();
        string[] addresses = ["127.0.0.2", "127.0.0.3"];
        await using TcpProxy first = new(cluster.EndPoints[0], IPEndPoint.Parse($"{addresses[0]}:{port}")),
            second = new(cluster.EndPoints[1], IPEndPoint.Parse($"{addresses[1]}:{port}"));
        var ambiguous = await ToolRun.RunWithNameAsync("silos.test", addresses, leader, "drain", $"silos.test:{port}");
        Assert.Contains($"must be one silo, but silos.test:{port} leads to {first.EndPoint}, {second.EndPoint}", ambiguous.Error);

        var drain = await RunAsync(leader, 0, "drain", leader, "--rate", "2");

        Assert.True((int)drain["disconnected"]! >= 4);
        await load.WaitUntilAllWriteAsync();
        // The verification opens a session on each silo.
        await RunAsync(leader, 0, "drain", "--end", leader);
        output.WriteLine(await load.VerifyAsync());

        await cluster.Silos.First(silo => silo.HostAndPort != leader).TerminateAsync(Wait.Timeout);
        await Wait.UntilAsync(async () =>
            (await ToolRun.RunAsync(leader, "rebalance", "--timeout", "3")).Error.Contains("--force", StringComparison.Ordinal));
        Assert.Equal(6, (await ToolRun.RunAsync(leader, "drain", leader)).ExitCode);
        Assert.True(IsDraining((await RunAsync(leader, 0, "drain", leader, "--force"))["servers"]![0]));
    }

    [Fact]
    public async Task Commands_need_an_administrator_and_stop_where_they_cannot_help()
    {
        using var files = new TemporaryDirectory();
        await using var cluster = await TestCluster.StartAsync(ClusterMode.Postgres, ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            Arguments = silo =>
                ["--super-digest", SuperDigest, "--audit-enable", "true", "--audit-file", files.Combine($"audit{silo}")],
        });
        string first = cluster.Silos[0].HostAndPort, second = cluster.Silos[1].HostAndPort;
        await WaitUntilAllAreKnownAsync(cluster, first, "--digest", Superuser);
        await ConnectAsync(first, count: 56);
        await SendInvalidRequestsAsync(cluster);

        Assert.Equal(5, (await ToolRun.RunAsync(first, "drain", first)).ExitCode);
        Assert.Equal(5, (await ToolRun.RunAsync(first, "rebalance")).ExitCode);
        // No client knows the second silo, so the run ends before it has disconnected all of them.
        var rebalance = await RunAsync(first, 1, "rebalance", "--rate", "10", "--digest", Superuser);
        Assert.InRange((int)rebalance["disconnected"]!, 20, 45);
        await RunAsync(first, 0, "drain", second, "--digest", Superuser);
        var last = await ToolRun.RunAsync(first, "drain", first, "--digest", Superuser);
        Assert.True(last.ExitCode == 4 && last.Error.Contains("no other silo", StringComparison.Ordinal), last.Error);

        await AssertSessionsContinueAsync();
        await Wait.UntilAsync(() => File.ReadAllText(files.Combine("audit1")).Contains("operation=beginDrain\tresult=success"));
        string audit = File.ReadAllText(files.Combine("audit0"));
        Assert.Contains("operation=beginDrain\tresult=failure", audit);
        Assert.Matches("user=.*super.*operation=disconnectSessions\tsessions=10\tresult=success", audit);
        await DisposeAsync();
    }

    [Fact]
    public async Task Rebalance_finds_a_new_silo_that_the_given_one_does_not_know()
    {
        // The second silo reads the table of silos once a minute, and the others every ten seconds.
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 1,
            Arguments = static silo => ["--silo-lease", silo == 1 ? "600000" : "100000"],
        });
        var outdated = await cluster.AddSiloAsync();
        await cluster.AddSiloAsync();
        await WaitUntilAllAreKnownAsync(cluster, cluster.Silos[0].HostAndPort);

        Assert.Equal(3, After(await RunAsync(outdated.HostAndPort, 0, "rebalance")).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Drain_without_a_response_says_how_to_end_it(bool isReset)
    {
        await using var cluster = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with { Silos = 2 });
        string drained = cluster.Silos[0].HostAndPort, other = cluster.Silos[1].HostAndPort;
        await WaitUntilAllAreKnownAsync(cluster, drained);
        await using var link = new TcpProxy(cluster.EndPoints[0]);
        // The operation 7009, and its command 1.
        byte[] beginDrain = [0, 0, 0x1b, 0x61, 0, 0, 0, 1];
        link.SilenceWithin(chunk =>
        {
            if (chunk.AsSpan().IndexOf(beginDrain) >= 0)
                link.SilenceAnswers();
            return -1;
        });

        // The session expires before the longer timeout.
        var draining = ToolRun.RunAsync(
            other, "drain", $"{link.EndPoint}", "--force", "--timeout", isReset ? "100" : "5", "--digest",
            cluster.Silos[0].LocalLogin);
        await Wait.UntilAsync(IsDrainingAsync);
        if (isReset)
            link.Refuse();

        Assert.Contains($"'coordination drain --end {link.EndPoint}'", (await draining).Error);
        await RunAsync(other, 0, "drain", "--end", drained);
        Assert.False(await IsDrainingAsync());

        async Task<bool> IsDrainingAsync() => IsDraining((await RunAsync(drained, 0, "status"))["servers"]![0]);
    }

    private static bool IsDraining(JsonNode? server) => (bool)server!["isDraining"]!;

    private static Dictionary<string, int> After(JsonNode result) => result["servers"]!.AsArray()
        .ToDictionary(static server => (string)server!["server"]!, static server => (int)server!["after"]!);

    private static async Task<HttpStatusCode> ReadinessAsync(int port)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/healthz/ready"));
        return response.StatusCode;
    }

    // A silo learns of a new one with its next heartbeat, and reports a server of its ensemble as missing until then. No client is
    // connected yet, so the command moves none.
    private Task WaitUntilAllAreKnownAsync(ITestCluster cluster, string silo, params string[] options) => Wait.UntilAsync(
        async () => After(await RunAsync(silo, 0, ["rebalance", "--force", .. options])).Count == cluster.Silos.Count);

    private async Task SendInvalidRequestsAsync(ITestCluster cluster)
    {
        await using var client = await cluster.ConnectAsync(0);
        output.WriteLine($"COORDINATION_CLUSTER_SEED={ClusterSettings.Seed}");
        var random = new Random(ClusterSettings.Seed);
        for (int round = 0; round < 300; round++)
        {
            // Never 0 or 5, the commands that every client may send.
            int[] numbers = random.GetItems([-1, 1, 2, 4, 6, int.MaxValue], random.Next(6));
            var reply = await client.SendAsync(
                (OperationCode)7009, "balance", writer => Array.ForEach(numbers, writer.WriteInt), static (ref _) => 0);
            Assert.Contains(reply.Error, (ErrorCode[])[ErrorCode.MarshallingError, ErrorCode.BadArguments, ErrorCode.NoAuth]);
        }
    }

    private async Task<JsonNode> RunAsync(string servers, int exitCode, params string[] arguments)
    {
        var run = await ToolRun.RunAsync(servers, [.. arguments, "--output", "json"]);
        output.WriteLine($"{string.Join(' ', arguments)}: {run.Text}{run.Error}");
        Assert.Equal(exitCode, run.ExitCode);
        return JsonNode.Parse(run.Text)!;
    }

    private async Task ConnectAsync(string servers, int count = 1)
    {
        for (int i = 0; i < count; i++)
        {
            // Like clients of other libraries, they move only when the commands disconnect them.
            var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
            {
                ConnectionString = servers,
                SessionTimeout = TimeSpan.FromSeconds(30),
                AllowRebalancing = false,
            });
            _clients.Add((client, client.Session!.Id));
        }
    }

    private async Task AssertSessionsContinueAsync()
    {
        foreach (var (client, session) in _clients)
        {
            await client.SyncAsync();
            Assert.Equal(session, client.Session?.Id);
        }
    }
}
