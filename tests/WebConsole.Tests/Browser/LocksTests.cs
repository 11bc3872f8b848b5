using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The table of locks, and ending the session of a holder.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class LocksTests(SharedServers servers)
{
    [Fact]
    public async Task Table_of_35_locks_is_compact_and_filters_contended_ones()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var holder = await console.ConnectAsync(name: "Shop.Scheduler@batch-worker-17.eu-west.example.org:22910");
        await using var waiter = await console.ConnectAsync();
        for (int i = 0; i < 35; i++)
        {
            await new DistributedLock(holder, $"{root}/job-{i:00}", "batch-worker-17.eu-west.example.org/22910").AcquireAsync();
            for (int waiting = 0; i % 7 == 0 && waiting < 3; waiting++)
                await EnterAsync(waiter, $"{root}/job-{i:00}", "lock-");
        }
        await using var tab = await servers.OpenAsync(console);
        await tab.Page.SetViewportSizeAsync(1280, 720);

        await tab.GoAsync($"/locks{root}");
        await Expect(tab["table"]).ToHaveCountAsync(1);
        await Expect(tab["tbody tr:visible"]).ToHaveCountAsync(35);
        Assert.InRange(await tab.Page.EvaluateAsync<int>("document.documentElement.scrollHeight"), 0, 1500);

        await tab.Field("Only contended").CheckAsync();
        await Expect(tab["td[data-label=Path]"]).ToHaveTextAsync([.. Enumerable.Range(0, 5).Select(i => $"{root}/job-{7 * i:00}")]);
        await tab["summary"].First.PressAsync("Enter");
        await Expect(tab["tbody"].First.Locator("td[data-label=State]:visible"))
            .ToHaveTextAsync(["holds", "waits, no. 1", "waits, no. 2", "waits, no. 3"]);
        await Expect(tab["tbody tr:visible"]).ToHaveCountAsync(8);
        await tab.Page.ReloadAsync();
        await Expect(tab.Field("Only contended")).ToBeCheckedAsync();
        await Expect(tab["tbody tr:visible"]).ToHaveCountAsync(5);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Holders_from_incompatible_recipes_are_a_problem(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await using var client = await console.ConnectAsync();
        (string Path, string[] Names)[] recipes =
        [
            ("a-curator-first", ["lock-", "lock-", "__lock__", "__lock__"]), ("b-kazoo-first", ["__lock__", "lock-"]),
            ("c-latch", ["latch-", "__WRIT__"]), ("d-readers", ["__READ__", "__rlock__"]),
            ("e-curator", ["__READ__", "__WRIT__"]), ("f-kazoo", ["__rlock__", "__lock__"]),
        ];
        foreach (var (path, names) in recipes)
        {
            foreach (string name in names)
                await EnterAsync(client, $"{root}/{path}", name);
        }
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/locks{root}");
        await Expect(tab[".problem strong"]).ToHaveTextAsync(
        [
            $"{root}/a-curator-first may have 2 holders at once: Curator's lock and kazoo's lock ignore each other's znodes.",
            $"{root}/b-kazoo-first may have 2 holders at once: kazoo's lock and Curator's lock ignore each other's znodes.",
            $"{root}/c-latch may have 2 holders at once: Curator's leader latch and Curator's read-write lock ignore each other's "
            + "znodes.",
        ]);
        await Expect(tab["tbody"].First.Locator("td[data-label=State]:visible")).ToHaveTextAsync(["holds", "may hold"]);
        await Expect(tab["summary"].First).ToHaveTextAsync("2 waiting");
        var report = (await console.Api().GetAsync($"locks{root}?contended=true")).Json;
        Assert.Equal((3, 5), (report["problems"]!.AsArray().Count, report["recipes"]!.AsArray().Count));
    }

    [Fact]
    public async Task Administrator_ends_a_session_after_seeing_what_it_holds()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var holder = await console.ConnectAsync(name: "<b>stuck");
        await using var waiter = await console.ConnectAsync();
        var held = await new DistributedLock(holder, $"{root}/a-lock").AcquireAsync();
        await new DistributedSemaphore(holder, $"{root}/b-pool", 2).AcquireAsync();
        await EnterAsync(holder, $"{root}/c-leader", "latch-");
        await new DistributedLock(waiter, $"{root}/d-other").AcquireAsync();
        await EnterAsync(holder, $"{root}/d-other", "lock-");
        await holder.CreateAsync($"{root}/<i>alive", "", CreateOptions.Ephemeral);
        var acquiring = Task.Run(async () => await new DistributedLock(waiter, $"{root}/a-lock").AcquireAsync());
        await Wait.UntilAsync(async () => (await waiter.GetChildrenAsync($"{root}/a-lock")).Names.Count == 2);
        string id = $"{holder.Session}";
        await using var tab = await servers.OpenAsync(console, "editor");

        await tab.GoAsync($"/locks{root}");
        await tab.FollowAsync(id);
        await Expect(tab.Link("End session")).ToHaveCountAsync(0);
        Assert.Equal(403, await tab.GoAsync($"/session/end?id={id}"));
        await Expect(tab.Alert).ToContainTextAsync("Only an administrator");
        await tab.LogInAsync("super");
        await tab.Page.ReloadAsync();
        await Expect(tab[".client-name"]).ToHaveTextAsync("<b>stuck");
        await Expect(tab[".changes li"]).ToHaveTextAsync(
        [
            $"holds the lock {root}/a-lock 1 waiting", $"holds a lease of {root}/b-pool", $"holds the leadership {root}/c-leader",
            $"waits for the lock {root}/d-other", $"owns the znode {root}/<i>alive",
        ]);
        await tab.FollowAsync("Cancel");
        Assert.False(acquiring.IsCompleted);

        await tab.FollowAsync("End session");
        await tab.PressAsync("End the session");
        await Expect(tab["#result"]).ToContainTextAsync($"The session {id} has ended");
        await Wait.ForAsync(acquiring);
        await Wait.UntilAsync(() => held.LostToken.IsCancellationRequested);
        Assert.Equal(404, await tab.GoAsync($"/session/end?id={id}"));
    }

    [Fact]
    public async Task Next_client_waits_for_the_lock_delay_of_an_ended_session()
    {
        var console = await servers.GetAsync();
        string path = $"{await console.CreateRootAsync()}/lock";
        await using var holder = await console.ConnectAsync();
        await new DistributedLock(holder, path) { LockDelay = TimeSpan.FromMinutes(10) }.AcquireAsync();
        using var stop = new CancellationTokenSource();
        var acquiring = Task.Run(async () => await new DistributedLock(console.Client, path).AcquireAsync(stop.Token));
        await Wait.UntilAsync(async () => (await holder.GetChildrenAsync(path)).Names.Count == 3);
        await using var tab = await servers.OpenAsync(console, "super");

        await tab.GoAsync($"/session/end?id={holder.Session}");
        await tab.ShowsAsync("after their lock delay");
        await tab.PressAsync("End the session");
        await tab.GoAsync($"/locks{path}");

        await Expect(tab["td[data-label=State]"]).ToHaveTextAsync("waits, no. 1 for a lock delay of 10 min");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring);
    }

    // Creates a contender with the name that Curator or kazoo gives it.
    internal static async Task EnterAsync(CoordinationClient client, string path, string kind, string data = "")
    {
        string prefix = kind.EndsWith("lock__", StringComparison.Ordinal) ? $"{Guid.NewGuid():n}" : $"_c_{Guid.NewGuid()}-";
        await client.EnsurePathAsync(path);
        await client.CreateAsync($"{path}/{prefix}{kind}", data, CreateOptions.EphemeralSequential);
    }
}
