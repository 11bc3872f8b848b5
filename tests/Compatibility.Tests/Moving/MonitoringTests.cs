using System.Net;
using Coordination.Compatibility.Tests.Moving.Servers;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>What probes and monitoring receive from a silo and from Apache ZooKeeper, in the same states.</summary>
[Trait("Length", "long")]
public sealed class MonitoringTests
{
    private const string NotServing = "not currently serving requests";

    [Fact]
    public async Task Waiting_silo_answers_like_ZooKeeper_without_a_leader()
    {
        int metrics = FreePort.Take();
        await using var zooKeeper = Launch(ApacheZooKeeper.Command, 1, ListServers());
        await using var silo = Launch(null, 1, ListServers(), "--metrics-port", $"{metrics}");
        await zooKeeper.WaitForAsync("null", NotServing);
        await silo.WaitForAsync("null", NotServing);
        AssertEqual(await zooKeeper.DescribeAsync([]), await silo.DescribeAsync([]), "waiting");

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{metrics}") };
        Assert.Contains("\nserving_clients 0\n", await http.GetStringAsync("/metrics"));
        using var other = await http.GetAsync("/commands/environment");
        Assert.Equal(HttpStatusCode.NotFound, other.StatusCode);
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Silos_answer_like_ZooKeeper_before_and_after_the_loss_of_the_log(string readOnlyMode)
    {
        var expected = await DescribeEnsembleAsync(ApacheZooKeeper.Command, readOnlyMode);
        var actual = await DescribeEnsembleAsync(null, readOnlyMode);
        var withoutDatabase = await DescribeWithoutDatabaseAsync(readOnlyMode);
        Assert.Multiple(
            () => AssertEqual(expected.Leader, actual.Leader, "leader"),
            () => AssertEqual(expected.Follower, actual.Follower, "follower"),
            () => AssertEqual(expected.Alone, actual.Alone, "without a majority"),
            () => AssertEqual(expected.Alone, withoutDatabase, "without PostgreSQL"));
    }

    private static void AssertEqual(List<string> expected, List<string> actual, string state)
    {
        var differences = expected.Zip(actual).Where(static lines => lines.First != lines.Second)
            .Select(static lines => $"ZooKeeper: {lines.First}\nsilo:      {lines.Second}").ToList();
        Assert.True(differences.Count == 0, $"{state}:\n{string.Join('\n', differences)}");
    }

    private static string ListServers() =>
        string.Join('\n', Enumerable.Range(1, 3).Select(static id => $"server.{id}=127.0.0.1:{FreePort.Take()}:{FreePort.Take()}"));

    private static MonitoredServer Launch(string? command, int id, string servers, params string[] arguments) =>
        new(command, ["--server-id", $"{id}", "--ensemble", servers, .. arguments]);

    private static async Task<(List<string> Leader, List<string> Follower, List<string> Alone)> DescribeEnsembleAsync(
        string? command, string readOnlyMode)
    {
        string list = ListServers();
        await using var first = Launch(command, 1, list, "--read-only-mode", readOnlyMode);
        await using var second = Launch(command, 2, list, "--read-only-mode", readOnlyMode);
        await using var third = Launch(command, 3, list, "--read-only-mode", readOnlyMode);
        MonitoredServer[] servers = [first, second, third];
        foreach (var server in servers)
            await server.Process.WaitUntilReadyAsync();
        await using var brokers = new Brokers();
        await brokers.ConnectAsync(servers);

        string[] reports = await Task.WhenAll(servers.Select(static server => server.AskAsync("srvr")));
        var leader = servers[Array.FindIndex(reports, static report => report.Contains("Mode: leader"))];
        var follower = servers.First(server => server != leader);
        var (asLeader, asFollower) = (await leader.DescribeAsync(brokers.Sessions), await follower.DescribeAsync(brokers.Sessions));
        foreach (var other in servers.Where(server => server != follower))
            await other.Process.KillAsync();
        return (asLeader, asFollower, await DescribeAloneAsync(follower, brokers, readOnlyMode));
    }

    private static async Task<List<string>> DescribeWithoutDatabaseAsync(string readOnlyMode)
    {
        await using var database = await PostgresServer.StartAsync();
        await using var silo = new MonitoredServer(null, "--database", database.ConnectionString, "--read-only-mode", readOnlyMode);
        await silo.Process.WaitUntilStartedAsync();
        await using var brokers = new Brokers();
        await brokers.ConnectAsync([silo, silo, silo]);
        await database.KillAsync();
        return await DescribeAloneAsync(silo, brokers, readOnlyMode);
    }

    private static async Task<List<string>> DescribeAloneAsync(MonitoredServer server, Brokers brokers, string readOnlyMode)
    {
        await (readOnlyMode == "true" ? server.WaitForAsync("ro", "true") : server.WaitForAsync("null", NotServing));
        await Wait.UntilAsync(async () => !(await server.AskAsync("cons")).Contains("sid=0x"));
        return await server.DescribeAsync(brokers.Sessions);
    }

    /// <summary>Clients that each have an ephemeral znode and a watch.</summary>
    private sealed class Brokers : IAsyncDisposable
    {
        private readonly List<RawZooKeeperClient> _clients = [];

        public long[] Sessions => [.. _clients.Select(static client => client.SessionId)];

        public async Task ConnectAsync(MonitoredServer[] servers)
        {
            foreach (var (i, server) in servers.Index())
            {
                _clients.Add(await Migrate.HoldAsync(server.Process, $"/broker{i}"));
                Assert.True((await _clients[i].GetDataAsync($"/broker{i}", watch: true)).IsOk);
            }
            foreach (var client in _clients)
                Assert.True((await client.SyncAsync("/")).IsOk);
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var client in _clients)
                await client.DisposeAsync();
        }
    }
}
