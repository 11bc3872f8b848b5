using System.Text.Json.Nodes;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ClusterTests
{
    [Fact]
    public async Task Silos_share_logins_and_report_each_other()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), $"editor:{ConsoleUnderTest.PasswordOf("editor")}");
        int[] ports = [FreePort.Take(), FreePort.Take()];
        await using var cluster = await PostgresCluster.StartAsync(new ClusterOptions
        {
            Silos = 2,
            TickTime = TimeSpan.FromSeconds(3),
            Lease = TimeSpan.FromMinutes(5),
            NeedsNewProcesses = true,
            Arguments = silo =>
                ["--http-port", $"{ports[silo]}", "--console-users-file", folder.Combine("users"), .. SiloOptions.AnonymousConsole],
        });
        using ApiClient first = new(new Uri($"http://localhost:{ports[0]}")), second = new(new Uri($"http://localhost:{ports[1]}"));

        (await second.PutAsync("znodes/a", "x", await first.LogInAsync("editor"))).Expect(201);
        Assert.Equal("x", (await first.GetAsync("znodes/a")).Expect(200)["data"]);
        Assert.Contains("digest:editor", (await first.GetAsync("history/a")).Text);

        var report =
            await WaitAsync(first, "cluster", static json => json["problems"]!.AsArray().Count == 0 && Servers(json).Count == 2);
        Assert.Equal(["follower", "leader"], Servers(report).Select(static server => (string)server!["role"]!).Order());
        Assert.All(Servers(report), static server => Assert.InRange((long)server!["leaseMilliseconds"]!, 1, 300_000));

        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = cluster.Silos[1].HostAndPort,
            SessionTimeout = TimeSpan.FromMinutes(1),
            CloseTimeout = TimeSpan.FromMilliseconds(100),
            Credentials = [Credential.Digest("job", "secret")],
        });
        await new DistributedLock(client, "/lock").AcquireAsync();
        var holder = Holder(await WaitAsync(first, "locks", static json => Holder(json)["server"] is not null));
        Assert.Equal((cluster.Silos[1].HostAndPort, "digest:job"), ((string)holder["server"]!, (string)holder["identities"]![0]!));

        await cluster.Silos[1].KillAsync();
        report = await WaitAsync(first, "cluster", static json => json["problems"]!.AsArray().Count > 0);
        Assert.Contains($"{cluster.Silos[1].HostAndPort} does not respond", report["problems"]!.ToJsonString());

        await cluster.Database.KillAsync();
        await WaitAsync(first, "cluster", static json => json["problems"]!.ToJsonString().Contains("and the database"));
    }

    [Fact]
    public async Task Ensemble_shares_logins_and_reports_a_missing_server()
    {
        using var folder = new TemporaryDirectory();
        await File.WriteAllTextAsync(folder.Combine("users"), $"editor:{ConsoleUnderTest.PasswordOf("editor")}");
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var ensemble = await TestCluster.StartAsync(ClusterMode.Ensemble, ClusterOptions.LongTimeouts with
        {
            NeedsNewProcesses = true,
            Arguments = silo =>
                ["--http-port", $"{ports[silo]}", "--console-users-file", folder.Combine("users"), .. SiloOptions.AnonymousConsole],
        });
        using ApiClient first = new(new Uri($"http://localhost:{ports[0]}")), second = new(new Uri($"http://localhost:{ports[1]}"));

        (await second.PutAsync("znodes/a", "x", await first.LogInAsync("editor"))).Expect(201);
        Assert.Equal("x", (await first.GetAsync("znodes/a")).Expect(200)["data"]);
        Assert.Contains("digest:editor", (await first.GetAsync("history/a")).Text);
        await WaitAsync(first, "cluster", static json => json["problems"]!.AsArray().Count == 0 && Servers(json).Count == 3);

        await ensemble.Silos[2].TerminateAsync(TimeSpan.FromMinutes(1));
        await WaitAsync(first, "cluster", static json => json["problems"]!.ToJsonString().Contains("Server 3 at"));
    }

    private static JsonArray Servers(JsonNode report) => report["servers"]!.AsArray();

    private static JsonNode Holder(JsonNode locks) => locks["recipes"]![0]!["participants"]![0]!["session"]!;

    private static async Task<JsonNode> WaitAsync(ApiClient api, string url, Func<JsonNode, bool> condition)
    {
        JsonNode json = null!;
        await Wait.UntilAsync(async () => condition(json = (await api.GetAsync(url)).Expect(200).Json), () => json.ToString());
        return json;
    }
}
