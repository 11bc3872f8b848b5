using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using Microsoft.Playwright;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>A page shows the present, or says since when it does not.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class PresentStateTests(SharedServers servers)
{
    private static readonly Regex s_old = new(@"^This page shows the state of \d\d:\d\d:\d\d UTC\. ");

    [Fact]
    public async Task Live_page_updates_after_a_click_and_says_when_it_waits()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var schedulers = await SampleSchedulers.StartAsync(console, root);
        var job = new DistributedJob(console.Client, $"{root}/jobs/backup", JobSchedule.Every(TimeSpan.FromDays(1)));
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{root}");

        await tab["summary"].ClickAsync();
        await FailAsync("first failure");
        await tab.ShowsAsync("first failure");
        await Expect(tab["details"]).ToHaveAttributeAsync("open", "");

        await tab["td[data-label=Job] a"].First.ClickAsync(new() { Modifiers = [KeyboardModifier.Control] });
        await FailAsync("second failure");
        await Expect(tab.Main).ToContainTextAsync(new Regex("second failure|This page shows the state of"));

        // After a key, the browser treats the next focus as that of the keyboard.
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab["summary"].FocusAsync();
        await Expect(tab["#status"]).ToHaveTextAsync(s_old);
        await Expect(tab["#status"]).ToBeInViewportAsync();
        await FailAsync("third failure");
        await tab.Field("Search paths").FocusAsync();
        await tab.ShowsAsync("third failure");
        await Expect(tab["#status"]).ToBeEmptyAsync();

        Task FailAsync(string message) =>
            Assert.ThrowsAsync<IOException>(() => job.RunNowAsync((_, _) => throw new IOException(message)));
    }

    [Fact]
    public async Task Live_page_reports_a_response_that_takes_long()
    {
        var console = await servers.GetAsync();
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{await console.CreateRootAsync()}");
        var held = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteAsync("**/jobs/*", held.SetResult, new() { Times = 1 });

        await Expect(tab["#status"]).ToHaveTextAsync(s_old);

        await (await held.Task).ContinueAsync();
        await Expect(tab["#status"]).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Live_page_says_how_old_it_is_while_its_updates_are_off()
    {
        var console = await servers.GetAsync();
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/jobs{await console.CreateRootAsync()}");

        await tab["#live"].UncheckAsync();
        await Expect(tab["#status"]).ToHaveTextAsync(s_old);

        await tab["#live"].CheckAsync();
        await Expect(tab["#status"]).ToBeEmptyAsync();
    }

    [Fact]
    public async Task Running_search_marks_the_earlier_results_and_shows_the_match()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/one", "first");
        await console.Client.CreateAsync($"{root}/two", $"{new string('x', 5000)} host=Second;port=1");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/tree{root}?values=true&search=first");
        var held = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteAsync("**/*search=second*", held.SetResult, new() { Times = 1 });

        await tab.Field("Search names").FillAsync("second");
        var route = await Wait.ForAsync(held.Task);
        await Expect(tab["#status"]).ToContainTextAsync("Searching");
        await Expect(tab["#children"]).ToHaveCSSAsync("opacity", "0.4");
        await route.ContinueAsync();

        await Expect(tab["#children .preview"]).ToHaveTextAsync("…xxxxxx host=Second;port=1");
        await Expect(tab["#children"]).ToHaveCSSAsync("opacity", "1");
        await Expect(tab["#status"]).ToBeEmptyAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Message_of_an_action_appears_once(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string path = $"{await console.CreateRootAsync()}/job";
        await new DistributedJob(console.Client, path, JobSchedule.Every(TimeSpan.FromDays(1)))
            .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/job{path}");
        await tab.PressAsync("Pause");
        await Expect(tab[".result"]).ToHaveTextAsync(new Regex(@"The job is paused\.\s+[\d :-]+ UTC"));
        await tab.PressAsync("Resume");

        await tab.Page.ReloadAsync();
        await Expect(tab["#result"]).ToHaveCountAsync(0);
        await tab.Page.GoBackAsync();
        await Expect(tab.Button("Pause")).ToBeVisibleAsync();
        await Expect(tab["#result"]).ToHaveCountAsync(0);

        Assert.DoesNotContain("paused", tab.Page.Url);
        Assert.Single(await tab.Page.Context.CookiesAsync());
        await console.Client.DeleteRecursiveAsync(path);
    }

    [Theory]
    [InlineData("edit")]
    [InlineData("acl")]
    public async Task Reloaded_editor_saves_without_a_conflict(string action)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync("old");
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/{action}{root}");
        await console.Client.SetDataAsync(root, "theirs");
        await console.Client.SetAclAsync(root, [Acl.Open, new Acl(Permissions.Read, new Identity("sasl", "theirs"))]);
        string stale = tab.Page.Url;

        await tab.Page.ReloadAsync();
        await Expect(tab.Page).Not.ToHaveURLAsync(stale);
        var field = tab.Field(action == "edit" ? "Data" : "Id of entry 2");
        await Expect(field).ToHaveValueAsync("theirs");
        await field.FillAsync("mine");
        await tab.PressAsync("Review");
        await Expect(tab[".risks"]).ToHaveCountAsync(0);
        await tab.PressAsync("Save");

        await Expect(tab["#result"]).ToContainTextAsync("saved", new() { IgnoreCase = true });
    }

    [Fact]
    public async Task Back_after_a_confirmed_change_shows_the_znode()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync("parent");
        await console.Client.CreateAsync($"{root}/child", "");
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/tree{root}");
        await tab.Field("Select child").CheckAsync();
        await tab.PressAsync("Delete selected");
        await tab.PressAsync("Delete");

        await tab.Page.GoBackAsync();

        await Expect(tab["#data"]).ToHaveTextAsync("parent");
        await Expect(tab["#result"]).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Cluster_names_the_client_address_of_a_stopped_silo()
    {
        int[] ports = [FreePort.Take(), FreePort.Take(), FreePort.Take()];
        await using var cluster = await EnsembleCluster.StartAsync(ClusterOptions.LongTimeouts with
        {
            Silos = 3,
            NeedsNewProcesses = true,
            Arguments = silo => ["--http-port", $"{ports[silo]}", .. SiloOptions.AnonymousConsole],
        });
        string address = cluster.Silos[2].HostAndPort;
        await using var tab = await servers.OpenAsync(new Uri($"http://127.0.0.1:{ports[0]}"));
        await tab.GoAsync("/cluster");
        await Expect(tab["#cluster td[data-label=Role] .good"]).ToHaveCountAsync(3);

        await cluster.Silos[2].TerminateAsync(Wait.Timeout);

        await tab.ShowsAsync($"at {address} does not serve clients");
        await Expect(tab["#cluster tr:has-text('no response') [data-label=Address]"]).ToHaveTextAsync(address);
    }
}
