using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>Visits every page of an empty and a filled server: light on a wide screen, and dark at 400 pixels. With
/// COORDINATION_SCREENSHOTS, it also saves each page in both colors and both widths to that folder.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class AppearanceTests(SharedServers servers)
{
    private const string FindViolations = """
        async () => (await axe.run({ resultTypes: ["violations"], iframes: false, preload: false })).violations
            .map(violation => `${violation.id}: ${violation.help}: ${violation.nodes[0].html}`)
        """;

    private static readonly string s_axe = new BundledAxeScriptProvider().GetScript();
    private static readonly string? s_pictures = Environment.GetEnvironmentVariable("COORDINATION_SCREENSHOTS");

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Every_page_is_accessible_and_fits_400_pixels(ServerKind kind)
    {
        await using var console = await ConsoleUnderTest.StartAsync(kind);
        await using var proxy = new TcpProxy(console.Server.ClientEndPoint);
        await using var tab = await servers.OpenAsync(console);
        var problems = new List<string>();
        string[] pages = ["locks", "sessions", "size", .. kind == ServerKind.Silo ? (string[])["history"] : []];
        // The pages that need no data from the server are the same for both.
        if (kind == ServerKind.Silo)
        {
            await console.Client.DisposeAsync();
            foreach (string page in (string[])["tree", "login", "jobs", .. pages])
                await VisitAsync($"{page}-empty", $"/{page}");
            await console.ReconnectAsync();
        }
        string session = await SampleData.CreateAsync(console, proxy);
        await tab.LogInAsync("editor");
        foreach (string page in pages)
            await VisitAsync(page, page == "history" ? "/history/conf/x" : $"/{page}");
        await VisitAsync("session", $"/session?id={session}");
        await tab.GoAsync("/tree/conf");
        await ExpandAsync("regions");
        await CheckAsync("tree");
        await using (await SampleSchedulers.StartAsync(console, ""))
        {
            await VisitAsync("jobs", "/jobs");
            await VisitAsync("job", "/job/jobs/invoices?from=1h&until=now");
        }
        await using (await SampleSchedulers.StartFailedNightAsync(console, "/billing"))
            await VisitAsync("workflow", "/job/billing/night/report");
        await tab.GoAsync("/cluster");
        await ShowLoadAsync(tab, console.Client, TimeSpan.FromSeconds(s_pictures is null ? 0 : kind == ServerKind.Silo ? 60 : 5));
        await CheckAsync("cluster");
        if (kind == ServerKind.Silo)
        {
            await VisitAsync("history-all", "/history?since=10m&group=true");
            await VisitAsync("history-invalid", "/history?since=soon");
            await VisitAsync("bytes", "/tree/reports/2026-01");
            await VisitAsync("missing", $"/tree/conf/{new string('x', 200)}");
            await VisitAsync("create", "/create/conf");
            await VisitAsync("rename", "/rename/conf");
            await VisitAsync("delete", "/delete/services");
            await VisitAsync("edit", "/edit/conf/cache");
            await tab.Field("Data").FillAsync("size=1024m\nttl=300\n");
            await tab.PressAsync("Review");
            await CheckAsync("review");
            await tab.GoAsync("/edit/conf");
            await tab.Field("Data").FillAsync(SampleData.Database.Replace("5432", "6432").Replace("\"db4\"", "db5"));
            await tab.PressAsync("Review");
            await CheckAsync("invalid");
            await VisitAsync("acl", "/acl/conf/secrets");
            await tab.Field("admin for entry 1").UncheckAsync();
            await tab.PressAsync("Review");
            await CheckAsync("lock-out");
            await VisitAsync("decoded", "/tree/jobs/invoices");
            await tab.GoAsync("/");
            await ExpandAsync("jobs", "mail", "queue", "services", "api");
            await CheckAsync("expanded");
        }
        Assert.True(problems.Count == 0, string.Join('\n', problems));

        async Task VisitAsync(string name, string url)
        {
            await tab.GoAsync(url);
            await CheckAsync(name);
        }

        async Task ExpandAsync(params string[] names)
        {
            foreach (var button in names.Select(name => tab.Button($"Children of {name}")))
            {
                await button.ClickAsync();
                await Expect(button).ToHaveAttributeAsync("aria-expanded", "true");
            }
        }

        async Task CheckAsync(string name) =>
            problems.AddRange(await FindProblemsAsync(tab.Page, $"{kind}-{name}".ToLowerInvariant()));
    }

    [Fact]
    public async Task Silo_pages_for_load_and_holders_are_accessible_and_fit()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        await using var proxy = new TcpProxy(console.Server.ClientEndPoint);
        await using var tab = await servers.OpenAsync(console, "super");
        var problems = new List<string>();
        await VisitAsync("top-empty", "/top?by=errors");
        await SampleData.CreateAsync(console, proxy);
        await SampleLoad.SendAsync(console);
        await VisitAsync("top", "/top");

        var stuck = await console.ConnectAsync("reports", name: "Reports@bi-2:1204");
        await LocksTests.EnterAsync(stuck, "/locks/export", "lock-", "reports-2");
        await LocksTests.EnterAsync(stuck, "/leader", "latch-", "reports-2");
        await stuck.CreateAsync("/services/reports-2", "", CreateOptions.Ephemeral);
        await LocksTests.EnterAsync(await console.ConnectAsync(name: "Reports@bi-3:877"), "/locks/export", "lock-", "reports-3");
        await LocksTests.EnterAsync(await console.ConnectAsync(name: ""), "/locks/export", "__lock__", "export.py");
        await tab.GoAsync("/locks");
        await tab["tbody:has-text('/locks/daily-job') summary"].ClickAsync();
        await CheckAsync("locks-problem");
        await VisitAsync("session-end", $"/session/end?id={stuck.Session}");
        await tab.PressAsync("End the session");
        await CheckAsync("session-ended");
        Assert.True(problems.Count == 0, string.Join('\n', problems));

        async Task VisitAsync(string name, string url)
        {
            await tab.GoAsync(url);
            await CheckAsync(name);
        }

        async Task CheckAsync(string name) => problems.AddRange(await FindProblemsAsync(tab.Page, $"silo-{name}"));
    }

    [Fact]
    public async Task Check_finds_a_field_without_a_label_and_a_wide_page()
    {
        await using var tab = await servers.OpenAsync(await servers.GetAsync());
        await tab.Page.SetContentAsync("<input size=100>");
        var problems = await FindProblemsAsync(tab.Page, "broken");
        Assert.Contains(problems, static problem => problem.Contains(": label: "));
        Assert.Contains("broken-dark-400: the page is wider than the screen", problems);
    }

    // A picture needs charts with some content.
    private static async Task ShowLoadAsync(Tab tab, CoordinationClient client, TimeSpan length)
    {
        using var end = new CancellationTokenSource(length);
        for (int round = 0; !end.IsCancellationRequested; round++, await Task.Delay(50))
        {
            await Task.WhenAll(Enumerable.Range(0, 10 + round / 3 % 60).Select(_ => client.GetDataAsync("/conf").AsTask()));
            if (round % 100 < 60)
                await client.SetDataAsync("/services", $"{round}");
        }
        await Expect(tab[".line[d*=L]"].First).ToBeAttachedAsync();
        await tab.Field("Update every second").UncheckAsync();
    }

    internal static async Task<List<string>> FindProblemsAsync(IPage page, string name)
    {
        var problems = new List<string>();
        await page.EvaluateAsync($"() => {{ {s_axe}\n }}");
        (ColorScheme Colors, int Width)[] checkedViews = [(ColorScheme.Dark, 400), (ColorScheme.Light, 1200)];
        (ColorScheme Colors, int Width)[] otherViews = s_pictures is null
            ? []
            : [(ColorScheme.Light, 400), (ColorScheme.Dark, 1200)];
        foreach (var (colors, width) in otherViews.Concat(checkedViews))
        {
            string view = $"{name}-{colors}-{width}".ToLowerInvariant();
            await page.EmulateMediaAsync(new() { ColorScheme = colors });
            await page.SetViewportSizeAsync(width, 480);
            if (s_pictures is not null)
                await page.ScreenshotAsync(new() { Path = Path.Combine(s_pictures, $"{view}.png"), FullPage = true });
            if (await page.EvaluateAsync<int>("document.documentElement.scrollWidth") > width)
                problems.Add($"{view}: the page is wider than the screen");
            if (!checkedViews.Contains((colors, width)))
                continue;
            foreach (string violation in await page.EvaluateAsync<string[]>(FindViolations))
                problems.Add($"{view}: {violation}");
        }
        return problems;
    }
}
