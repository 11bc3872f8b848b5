using System.Text.RegularExpressions;
using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The pages for locks, sessions, the cluster and sizes.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class DiagnosisTests(SharedServers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Locks_show_the_holder_and_the_waiting_clients_in_order(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await using var proxy = new TcpProxy(console.Server.ClientEndPoint);
        await using var holder = await console.ConnectAsync(servers: $"{proxy.EndPoint}");
        await using var waiter = await console.ConnectAsync();
        await new DistributedLock(holder, $"{root}/daily-job", "host-a").AcquireAsync();
        await LocksTests.EnterAsync(waiter, $"{root}/daily-job", "lock-", "second");
        await LocksTests.EnterAsync(waiter, $"{root}/daily-job", "lock-", "<b>curator");
        await using var latch = new LeaderLatch(waiter, $"{root}/election", "host-b");
        await latch.LeadAsync();
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/locks{root}");
        await Expect(tab["td[data-label=Path], td[data-label=Type]"])
            .ToHaveTextAsync([$"{root}/daily-job", "lock", $"{root}/election", "leader election"]);
        await tab.Field("Search paths").FillAsync("daily");
        await Expect(tab["td[data-label=State]:visible"]).ToHaveTextAsync(["holds", "waits, no. 1", "waits, no. 2"]);
        await Expect(tab["td[data-label=Name]"]).ToHaveTextAsync(["host-a", "second", "<b>curator"]);
        await Expect(tab["td[data-label=Client] > span"].First).ToHaveAttributeAsync("title", new Regex(@"^127\.0\.0\.1:"));
        await Expect(tab[".tag.bad"]).ToHaveCountAsync(0);

        proxy.Refuse();
        string warning = kind == ServerKind.Silo ? "disconnected, expires in" : "connection not found";
        await Wait.UntilAsync(
            async () =>
                await tab.Page.ReloadAsync() is not null && (await tab["tbody tr"].First.InnerTextAsync()).Contains(warning),
            () => $"the holder is not shown with '{warning}'");
        await tab.FollowAsync($"{holder.Session}");
        await Expect(tab[".changes a"]).ToContainTextAsync($"{root}/daily-job/");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Queues_show_claimed_and_waiting_elements(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await using var client = await console.ConnectAsync();
        var queue = new DistributedQueue(client, $"{root}/a/items", $"{root}/a/claims");
        for (int i = 0; i < 15; i++)
            await queue.PutAsync(System.Text.Encoding.UTF8.GetBytes($"mail {i}"));
        await queue.TakeAsync();
        // The layout of kazoo's LockingQueue.
        await client.EnsurePathAsync($"{root}/b/entries");
        await client.EnsurePathAsync($"{root}/b/taken");
        await client.CreateAsync($"{root}/b/entries/entry-100-", "later", CreateOptions.PersistentSequential);
        await client.CreateAsync($"{root}/b/entries/entry-005-", "urgent", CreateOptions.PersistentSequential);
        await client.CreateAsync($"{root}/b/taken/entry-005-0000000001", "", CreateOptions.Ephemeral);
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/locks{root}");
        await Expect(tab["td[data-label=Path], td[data-label=Type], td[data-label=Others]"])
            .ToHaveTextAsync([$"{root}/a/items", "queue", "14 waiting", $"{root}/b", "queue", "1 waiting"]);
        await Expect(tab["tbody tr"].First)
            .ToContainTextAsync(new Regex($"claimed.*mail 0.*{client.Session}", RegexOptions.Singleline));
        await tab.ShowsAsync("and 4 more");
        await Expect(tab["tbody"].Last.Locator("td[data-label=Name]")).ToHaveTextAsync(["urgent", "later"]);

        await tab.GoAsync($"/queues{root}");
        await Expect(tab["td[data-label=Queue], td[data-label=Elements], td[data-label=Claimed]"])
            .ToHaveTextAsync([$"{root}/a/items", "15", "1", $"{root}/b", "2", "1"]);
    }

    [Theory]
    [InlineData(ServerKind.Silo, 1000)]
    [InlineData(ServerKind.ZooKeeper, 150)]
    public async Task Sessions_begin_with_the_client_that_has_the_most(ServerKind kind, int count)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        var clients = new CoordinationClient[count];
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (i, _) =>
            clients[i] = await console.ConnectAsync("leaking"));
        await clients[0].CreateAsync($"{root}/alive", "", CreateOptions.Ephemeral);
        await clients[0].ExistsAsync(root, static _ => { });
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync("/sessions");
        var busiest = tab["tbody tr"].First;
        if (kind == ServerKind.Silo)
        {
            await Expect(busiest.Locator("td"))
                .ToHaveTextAsync(["127.0.0.1", ClientNames.Default, "digest:leaking", "1,000", "1", "1"]);
        }
        Assert.True(int.Parse((await busiest.Locator("[data-label=Sessions]").InnerTextAsync()).Replace(",", "")) >= count);
        await tab.FollowAsync("127.0.0.1");
        await tab.FollowAsync("Next page");
        await tab.FollowAsync("Previous page");
        await tab.Field("Search sessions").FillAsync($"{clients[0].Session}");
        await Expect(tab["#sessions td[data-label=Ephemerals]"]).ToHaveTextAsync(["1"]);
        await tab.FollowAsync($"{clients[0].Session}");
        await tab.ShowsAsync($"{root}/alive");

        await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Size_leads_to_the_largest_subtree(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/a-small", new byte[1000]);
        await console.Client.CreateAsync($"{root}/large", "");
        await console.Client.CreateAsync($"{root}/large/blob", new byte[500_000]);
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/tree{root}");
        await tab.FollowAsync("Subtree size");
        await tab.ShowsAsync("4 znodes, 501 kB of data");
        await Expect(tab["tbody a"]).ToHaveTextAsync(["large", "a-small"]);
        await tab.FollowAsync("large");
        await Expect(tab["tbody tr"]).ToContainTextAsync("500 kB");
    }

    [Theory]
    [InlineData(ServerKind.Silo, 5, "The server does not respond.")]
    [InlineData(ServerKind.ZooKeeper, 4, "Check that the server runs")]
    public async Task Cluster_draws_live_charts_and_reports_a_stopped_server(ServerKind kind, int charts, string problem)
    {
        await using var console = await ConsoleUnderTest.StartAsync(kind);
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync("/cluster");
        await tab.ShowsAsync("No problems were found.");
        await Expect(tab["td[data-label=Role]"]).ToHaveTextAsync("standalone");
        await Expect(tab[".totals .chart .line[d*=L]"]).ToHaveCountAsync(charts);
        await Wait.UntilAsync(
            async () =>
            {
                await console.Client.SetDataAsync("/", "load");
                return Regex.IsMatch(await tab["[data-chart=commits] .peak"].InnerTextAsync(), @"peak (?!0/s)");
            },
            () => "the chart shows no commits");

        await tab.Field("Update every second").UncheckAsync();
        await console.Server.KillAsync();
        await tab.Field("Update every second").CheckAsync();
        await tab.ShowsAsync(problem);
    }

    [Fact]
    public async Task Orleans_dashboard_works_only_if_it_is_enabled()
    {
        (await (await servers.GetAsync()).Api().GetAsync("/orleans/")).Expect(404);
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, "--orleans-dashboard", "true");
        await console.Server.ExpectOutputAsync("  connect  ");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync("/");
        await tab.FollowAsync("Orleans");
        await Expect(tab["body"]).ToContainTextAsync("Total Activations", new() { IgnoreCase = true });
        Assert.DoesNotContain("warn: Orleans.Dashboard", console.Output);
    }
}
