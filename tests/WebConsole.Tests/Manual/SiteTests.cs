using System.Net;

namespace Coordination.WebConsole.Tests.Manual;

/// <summary>The site of the manual. Its tests are in this project because it has the browser.</summary>
[Trait("Length", "release")]
[Trait("Part", "site")]
[Trait("Runs", "alone")]
public sealed class SiteTests(BuiltSite site) : IClassFixture<BuiltSite>
{
    private const int PhoneWidth = 390;

    [Fact]
    public async Task Search_finds_a_method_in_the_manual_and_the_reference()
    {
        await using var browser = await Chromium.StartAsync();
        await using var tab = await browser.OpenAsync(site.Url);
        await tab.GoAsync("/");
        await tab["#search-query"].FillAsync("AddRecurringJob");
        await Expect(tab["#search-results a[href*='develop/jobs.html']"]).ToBeVisibleAsync();
        await Expect(tab["#search-results a[href*='api/'][href*='Extensions']"].First).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Diagrams_render_and_their_pages_fit_a_phone()
    {
        await using var browser = await Chromium.StartAsync();
        await using var tab = await browser.OpenAsync(site.Url);
        await tab.Page.SetViewportSizeAsync(PhoneWidth, 800);
        // Browsers that resist fingerprinting have a coarse clock.
        await tab.Page.AddInitScriptAsync("Date.now = () => 1");
        int total = 0;
        foreach (string file in Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "docs"), "*.md", SearchOption.AllDirectories))
        {
            string page = Path.GetRelativePath(RepositoryRoot.Path, file);
            int diagrams = (await DocumentationPage.ReadCodeAsync(page))["mermaid"].Count();
            if (diagrams == 0)
                continue;
            total += diagrams;
            await tab.GoAsync(Path.ChangeExtension(page, "html"));
            // Mermaid shows a syntax error as a picture, too.
            await Expect(tab[".mermaid > svg[aria-roledescription]:not([aria-roledescription=error])"]).ToHaveCountAsync(diagrams);
            Assert.True(await tab.Page.EvaluateAsync<int>("document.documentElement.scrollWidth") <= PhoneWidth, page);
        }
        Assert.NotEqual(0, total);
    }

    [Fact]
    public async Task Links_to_sources_lead_to_the_given_repository()
    {
        using var http = new HttpClient();
        string page = await http.GetStringAsync(new Uri(site.Url, "docs/internals/architecture.html"));
        Assert.Contains("href=\"https://example.org/coordination/blob/main/src/Engine\"", page);
    }

    [Fact]
    public async Task Chart_is_part_of_the_site()
    {
        using var http = new HttpClient();
        var page = new Uri(site.Url, "docs/reference/performance.html");
        Assert.Contains("src=\"../pictures/throughput.svg\"", await http.GetStringAsync(page));
        Assert.StartsWith("<svg", await http.GetStringAsync(new Uri(page, "../pictures/throughput.svg")));
    }

    [Fact]
    public async Task Reference_has_every_option_of_every_command()
    {
        using var http = new HttpClient();
        Assert.Contains("reference/commands.html", await http.GetStringAsync(new Uri(site.Url, "docs/toc.json")));
        string page = await http.GetStringAsync(new Uri(site.Url, "docs/reference/commands.html"));
        string[] sections = [.. page.Split("<h3 ").Skip(1).Select(static section => WebUtility.HtmlDecode(section))];
        foreach (var help in await ToolHelp.ReadCommandsAsync())
        {
            string heading = $">{string.Join(' ', help.Command)}</h3>";
            string section = Assert.Single(sections, each => each.Contains(heading, StringComparison.Ordinal));
            Assert.Contains(help.Description, section);
            Assert.Contains(help.Json, section);
            foreach (var row in help.Arguments.Concat(help.Options))
            {
                Assert.Contains($"<code>{row.Name}</code>", section);
                Assert.Contains(row.Meaning, section);
            }
        }
    }

    [Theory]
    [InlineData("../src/Missing.cs", "broken link to ../src/Missing.cs")]
    [InlineData("../README.md#missing", "InvalidBookmark")]
    public async Task Broken_link_fails_the_build(string target, string error)
    {
        // One small library keeps this build short. The page of the commands needs the tool, and links to two pages.
        using var clone = new TemporaryDirectory();
        await UserMachine.RunAsync(RepositoryRoot.Path, $"""
            cp -r --parents docs/site docs/pictures src/Client.DistributedLock '{clone.Path}'
            mkdir '{clone.Path}/src/Tool' '{clone.Path}/docs/reference'
            ln -s "$PWD/src/Tool/bin" '{clone.Path}/src/Tool/bin'
            echo '# Tool' >'{clone.Path}/docs/reference/tool.md'
            echo '# Options' >'{clone.Path}/docs/reference/options.md'
            echo '# Home' >'{clone.Path}/README.md'
            echo '[link]({target})' >'{clone.Path}/docs/README.md'
            """);
        string output = clone.Combine("site");
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => BuiltSite.BuildAsync(clone.Path, output));
        Assert.Contains(error, failure.Message);
        Assert.False(Directory.Exists(output));
    }
}
