namespace Coordination.WebConsole.Tests.Http;

/// <summary>Reads at a silo that cannot confirm that it has all writes.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class OldDataTests
{
    private const string Notice = "This page may show old data";

    private static readonly string[] s_resourcesOfZnodes = ["znodes", "children", "acl", "locks", "jobs", "size"];

    [Theory]
    [InlineData(ClusterMode.Postgres)]
    [InlineData(ClusterMode.Ensemble)]
    public async Task Only_a_request_that_allows_old_data_reads_znodes(ClusterMode mode)
    {
        int[] ports = [FreePort.Take(), FreePort.Take()];
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with
        {
            Silos = mode == ClusterMode.Ensemble ? 2 : 1,
            NeedsNewProcesses = true,
            Arguments = silo => ["--http-port", $"{ports[silo]}", .. SiloOptions.AnonymousConsole],
        });
        await using (var client = await CoordinationClient.ConnectAsync(cluster.Silos[0].HostAndPort))
            await client.CreateAsync("/a", "value");
        using var api = new ApiClient(new Uri($"http://localhost:{ports[0]}"));
        await Wait.UntilAsync(async () => (await api.GetAsync("znodes/a")).Status == 200);
        Assert.DoesNotContain(Notice, (await api.GetAsync("/")).Expect(200).Text);

        await (cluster is PostgresCluster postgres ? postgres.Database.KillAsync() : cluster.Silos[1].KillAsync());

        // While the silo begins to serve read-only clients, the console's client reconnects, which has another message.
        foreach (string resource in s_resourcesOfZnodes.Concat(["history", "job", "events"]))
        {
            await Wait.UntilAsync(async () =>
                (await api.GetAsync($"{resource}/a")).Expect(503)["detail"]!.Contains("stale=true", StringComparison.Ordinal));
        }
        Assert.Equal("value", (await ReadAsync(api, "znodes/a?stale=true"))["data"]);
        foreach (string resource in s_resourcesOfZnodes)
            await ReadAsync(api, $"{resource}/a?stale=true");
        foreach (string resource in (string[])["cluster", "figures", "sessions", "top"])
            await ReadAsync(api, resource);
        Assert.Contains(Notice, (await ReadAsync(api, "/")).Text);
    }

    private static async Task<Reply> ReadAsync(ApiClient api, string url)
    {
        Reply reply = null!;
        await Wait.UntilAsync(async () => (reply = await api.GetAsync(url)).Status == 200, () => $"{url}: {reply.Text}");
        return reply;
    }
}
