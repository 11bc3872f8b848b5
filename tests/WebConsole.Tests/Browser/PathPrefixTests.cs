using System.Net;
using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>The console below a path prefix, behind nginx with the configuration of docs/operate/console.md.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed partial class PathPrefixTests(SharedServers servers)
{
    private const string Prefix = "/coordination";

    private static readonly string[] s_options = ["--console", "true", "--console-path-prefix", Prefix + "/"];

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task No_link_of_any_page_leaves_the_prefix(ServerKind kind)
    {
        await using var console = await ConsoleUnderTest.StartAsync(kind, s_options);
        await using var proxy = new TcpProxy(console.Server.ClientEndPoint);
        await SampleData.CreateAsync(console, proxy);
        await using var schedulers = await SampleSchedulers.StartAsync(console, "");
        await using var nginx = await StartNginxAsync(console);
        using var editor = new ApiClient(nginx.Url, "editor");
        using var anonymous = new ApiClient(nginx.Url);

        var pages = await CrawlAsync(editor, nginx.Url, "/", "/tree/conf", "/tree/conf/missing", "/open?path=conf");
        Assert.Superset(
            new HashSet<string> { "api", "assets", "cluster", "delete", "download", "edit", "jobs", "locks", "session", "size" },
            pages);
        Assert.Superset(new HashSet<string> { "acl", "branch" }, pages);
        Assert.Equal(kind == ServerKind.Silo, pages.Contains("history"));
        Assert.Contains("login", await CrawlAsync(anonymous, nginx.Url, "/"));
    }

    [Fact]
    public async Task Browser_logs_in_searches_edits_and_opens_the_dashboard_below_the_prefix()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, [.. s_options, "--orleans-dashboard", "true"]);
        await console.Server.ExpectOutputAsync($"console at {Prefix}/");
        const string markup = """<a href="/tree" src="/x"> action="/y""";
        await console.Client.CreateAsync("/conf", markup);
        await console.Client.EnsurePathAsync("/conf/first/nested");
        await console.Client.EnsurePathAsync("/conf/second");
        await using var nginx = await StartNginxAsync(console);
        await using var tab = await servers.OpenAsync(nginx.Url);
        var requests = new System.Collections.Concurrent.ConcurrentQueue<string>();
        tab.Page.Request += (_, request) => requests.Enqueue(request.Url);

        Assert.Equal(401, await tab.GoAsync($"{Prefix}/tree/conf"));
        await tab.Field("User name").FillAsync("editor");
        await tab.Field("Password").FillAsync(ConsoleUnderTest.PasswordOf("editor"));
        await tab.PressAsync("Log in");
        await Expect(tab["#data"]).ToHaveTextAsync(markup);
        Assert.Equal(Prefix, Assert.Single(await tab.Page.Context.CookiesAsync()).Path);

        await tab.Button("Children of first").ClickAsync();
        await Expect(tab.Link("nested")).ToHaveAttributeAsync("href", $"{Prefix}/tree/conf/first/nested");
        await tab.Field("Search names").FillAsync("sec");
        await Expect(tab.Page).ToHaveURLAsync($"{Prefix}/tree/conf?search=sec");
        await tab.FollowAsync("second");
        await tab.FollowAsync("Edit");
        await tab.Field("Data").FillAsync(markup);
        await tab.PressAsync("Review");
        await tab.PressAsync("Save");
        Assert.Contains($"{Prefix}/tree/conf/second?done=", tab.Page.Url);
        Assert.Equal(markup, (await console.Client.GetDataAsync("/conf/second")).Text);

        await tab.FollowAsync("Cluster");
        await Expect(tab[".line[d]"].First).ToBeAttachedAsync();
        await tab.GoAsync($"{Prefix}/");
        await tab.FollowAsync("Orleans");
        await Expect(tab["body"]).ToContainTextAsync("Total Activations", new() { IgnoreCase = true });
        await tab.GoAsync($"{Prefix}/orleans");
        Assert.StartsWith($"{nginx.Url}{Prefix[1..]}/orleans/", tab.Page.Url);

        await tab.GoAsync(Prefix);
        await tab.PressAsync("Log out");
        Assert.Empty(await tab.Page.Context.CookiesAsync());
        Assert.All(
            requests.Where(static url => url.StartsWith("http", StringComparison.Ordinal)),
            url => Assert.StartsWith($"{nginx.Url}{Prefix[1..]}", url));
    }

    [Fact]
    public async Task Api_works_with_and_without_the_prefix()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo, s_options);
        await using var nginx = await StartNginxAsync(console);
        using var api = new ApiClient(nginx.Url, "editor") { SendsPathsAsIs = true };
        const string znode = $"{Prefix}/api/v1/znodes{Prefix}";
        var created = (await api.PutAsync(znode, "x")).Expect(201);
        Assert.Equal((Prefix, znode), (created["path"], created.Header("Location")));
        (await api.SendAsync("DELETE", $"{znode}/a/..")).Expect(400);
        var document = (await api.GetAsync($"{Prefix}/api/v1/openapi.json")).Expect(200).Json;
        Assert.Equal(Prefix, $"{document["servers"]![0]!["url"]}");
        foreach (string url in (string[])["/../other", "/tree/%2e%2E/..", "/tree\\..\\..", "//other.example"])
        {
            var form = ApiClient.Form(("name", "editor"), ("password", ConsoleUnderTest.PasswordOf("editor")), ("return", url));
            Assert.Equal($"{Prefix}/", (await api.SendAsync("POST", $"{Prefix}/login", form)).Expect(303).Header("Location"));
        }

        using var direct = console.Api("editor");
        Assert.Equal("x", (await direct.GetAsync($"znodes{Prefix}")).Expect(200)["data"]);
        Assert.Contains($"href=\"{Prefix}/tree{Prefix}\"", (await direct.GetAsync("/")).Expect(200).Text);
        (await direct.GetAsync($"{Prefix}tree")).Expect(404);
        (await direct.GetAsync("/metrics")).Expect(200);
    }

    private static Task<Nginx> StartNginxAsync(ConsoleUnderTest console) => Nginx.StartAsync(
        File.ReadLines(Path.Combine(RepositoryRoot.Path, "docs", "operate", "console.md"))
            .Single(static line => line.StartsWith($"location {Prefix}/", StringComparison.Ordinal))
            .Replace("127.0.0.1:8080", console.Url.Authority) + " location / { return 410; }");

    /// <summary>Checks every URL in every page that it visits. It follows a few URLs of each form, which is the first name in the
    /// path and the names of the parameters.</summary>
    /// <returns>The first names of the paths that it has visited.</returns>
    private static async Task<HashSet<string>> CrawlAsync(ApiClient client, Uri proxy, params string[] starts)
    {
        const int maxVisitsPerForm = 6;
        var seen = new HashSet<Uri>();
        var visits = new Dictionary<(string Page, string Parameters), int>();
        var pending = new Queue<Uri>(starts.Select(start => new Uri(proxy, Prefix + start)));
        while (pending.TryDequeue(out var page))
        {
            var reply = await client.GetAsync(page.PathAndQuery);
            Assert.True(reply.Status is not (410 or 500), $"{page} responds with {reply.Status}");
            Assert.DoesNotContain("Nothing is served at this URL", reply.Text);
            var urls = reply.Message.Content.Headers.ContentType?.MediaType == "text/html"
                ? UrlAttribute().Matches(reply.Text).Select(static match => WebUtility.HtmlDecode(match.Groups["url"].Value))
                : [];
            foreach (var url in urls.Append(reply.Header("Location")).OfType<string>().Select(text => new Uri(page, text)))
            {
                Assert.True(url.AbsoluteUri.StartsWith($"{proxy}{Prefix[1..]}/", StringComparison.Ordinal), $"{page} has {url}");
                var form = (url.AbsolutePath.Split('/')[2], Regex.Replace(url.Query, "=[^&]*", ""));
                if (seen.Add(url) && (visits[form] = visits.GetValueOrDefault(form) + 1) <= maxVisitsPerForm)
                    pending.Enqueue(url);
            }
        }
        return [.. visits.Keys.Select(static form => form.Page)];
    }

    // Wider than the console's own pattern, so that it finds an attribute or a quotation mark that the console overlooks.
    [GeneratedRegex("""(?<=<[a-z][^<>]*)\s[\w-]*(?:href|src|srcset|action|url)=["']?(?<url>[^"'\s>]*)""")]
    private static partial Regex UrlAttribute();
}
