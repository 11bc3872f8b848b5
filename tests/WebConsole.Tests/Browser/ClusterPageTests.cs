using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The findings and the charts of the page Cluster.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ClusterPageTests(SharedServers servers)
{
    private static readonly Regex s_time = new(@"^[\d,.]+ ms$");

    [Fact]
    public async Task Charts_show_the_load_from_before_the_page_opened()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        await Wait.UntilAsync(async () =>
        {
            await console.Client.SetDataAsync("/", "load");
            await console.Client.GetDataAsync("/");
            var figures = (await console.Api().GetAsync("figures")).Expect(200).Json["servers"]![0]!;
            return figures["writeP99"]!.AsArray().Count(static time => time is not null) >= 2;
        });
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync("/cluster");
        await tab.Field("Update every second").UncheckAsync();

        await Expect(tab[".times .line[d*=L]"]).ToHaveCountAsync(7);
        await Expect(tab["[data-chart=writes] .name"]).ToHaveTextAsync(["p50", "p99"]);
        await Expect(tab["[data-chart=write] .name"]).ToHaveTextAsync(["queue", "flush", "replication"]);
        await Expect(tab["[data-chart=write] .peak"]).ToHaveTextAsync(new Regex(@"^peak (?!0 ms)[\d,.]+ ms$"));
        await tab["[data-chart=memory] svg"].HoverAsync();
        await Expect(tab["[data-chart=writes] .span"]).ToHaveTextAsync(new Regex(@"^at \d\d:\d\d:\d\d UTC$"));
        (await console.Api().GetAsync("figures?seconds=0")).Expect(400);
        Assert.Single((await console.Api().GetAsync("figures?seconds=5")).Json["servers"]![0]!["times"]!.AsArray());
    }

    [Fact]
    public async Task Page_names_a_slow_disk_and_a_vanished_silo()
    {
        int[] ports = [FreePort.Take(), FreePort.Take()];
        await using var cluster = await PostgresCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 2,
            Lease = ClusterOptions.Default.Lease,
            FlushDelay = TimeSpan.FromMilliseconds(20),
            NeedsNewProcesses = true,
            Arguments = silo => ["--http-port", $"{ports[silo]}", "--slow-disk-threshold", "10", .. SiloOptions.AnonymousConsole],
        });
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = cluster.Silos[0].HostAndPort,
            SessionTimeout = TimeSpan.FromSeconds(40),
            InitialConnectTimeout = Wait.Timeout,
        });
        await using var tab = await servers.OpenAsync(await servers.GetAsync());
        await tab.GoAsync($"http://localhost:{ports[0]}/cluster");

        // Only the first silo has writes.
        await WriteUntilAsync(async () => s_time.IsMatch(await tab["[data-chart=write] strong"].Nth(1).InnerTextAsync()));
        await tab["#chart-server"].SelectOptionAsync(cluster.Silos[1].HostAndPort);
        await Expect(tab["[data-chart=writes] .peak"]).ToHaveTextAsync("no samples");
        await tab["#chart-server"].SelectOptionAsync("");
        await Expect(tab["[data-chart=writes] .peak"]).ToContainTextAsync(" ms");

        await cluster.Silos[1].KillAsync();
        await WriteUntilAsync(async () => await tab["[data-cause=vanished-silo], [data-cause=slow-disk]"].CountAsync() == 2);
        await Expect(tab["[data-cause=vanished-silo] strong"]).ToContainTextAsync($"{cluster.Silos[1].HostAndPort} has vanished");
        await Expect(tab["[data-cause=slow-disk] strong"]).ToHaveTextAsync("The database is slow, so writes are slow.");
        await Expect(tab["[data-cause=slow-disk] dd"]).ToContainTextAsync(
            ["the limit is 10 ms", "Check the disk", "docs/operate/alerts.md#slow-disk"]);
        await Expect(tab.Main).Not.ToContainTextAsync("No problems were found.");
        string id = await tab["#cluster tr:has-text('no response') [data-label=Id]"].InnerTextAsync();
        await Expect(tab["[data-cause=vanished-silo] strong"]).ToContainTextAsync($"Silo {id} at");
        await tab["[data-cause=vanished-silo] strong"].SelectTextAsync();
        for (int updates = 0; updates < 2; updates++)
            await tab.Page.WaitForResponseAsync("**/cluster");
        Assert.Contains("has vanished", await tab.Page.EvaluateAsync<string>("getSelection().toString()"));
        await tab.Field("Update every second").UncheckAsync();
        Assert.Empty(await AppearanceTests.FindProblemsAsync(tab.Page, "silo-cluster-findings"));

        Task WriteUntilAsync(Func<Task<bool>> condition) => Wait.UntilAsync(
            async () =>
            {
                await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ => await client.SetDataAsync("/", "load")));
                await client.GetDataAsync("/");
                return await condition();
            },
            () => cluster.Output);
    }
}
