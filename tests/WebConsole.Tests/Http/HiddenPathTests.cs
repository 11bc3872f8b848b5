using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>No page shows the names below a znode that its visitor may not list, even if their own ACLs are open.</summary>
[Collection(SharedServers.Name)]
public sealed class HiddenPathTests(SharedServers servers)
{
    private static readonly string[] s_listings = ["/commands/dump", "/commands/wchc", "/commands/watches_by_path"];

    [Fact]
    public async Task Pages_show_only_the_paths_that_their_visitor_may_list()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var owner = await console.ConnectAsync("editor");
        await owner.CreateAsync($"{root}/billing", "", OnlyFor(DigestOf("editor")));
        foreach (string parent in (string[])[$"{root}/billing/merger", $"{root}/public"])
        {
            await owner.CreateAsync(parent, "");
            await owner.CreateAsync($"{parent}/lock-0000000001", "", CreateOptions.Ephemeral);
            await owner.ExistsAsync(parent, static _ => { });
            await owner.ExistsAsync($"{parent}/missing", static _ => { });
        }
        string[] pages =
        [
            .. s_listings, $"/session?id={owner.Session}", $"locks{root}", $"history{root}?recursive=true", $"top{root}?limit=100",
        ];

        foreach (string page in pages)
        {
            foreach (var (user, maySee) in ((string?, bool)[])[(null, false), ("second", false), ("editor", true), ("super", true)])
            {
                string text = (await console.Api(user).GetAsync(page)).Expect(200).Text;
                Assert.Equal((page, user, true, maySee), (page, user, text.Contains("public"), text.Contains("merger")));
            }
        }
        Assert.Contains("are left out", (await console.Api().GetAsync($"/session?id={owner.Session}")).Text);
        foreach (string page in (string[])["/metrics", "/healthz", "/commands/mntr", "/commands/cons", "cluster", "sessions"])
            Assert.DoesNotContain("merger", (await console.Api().GetAsync(page)).Expect(200).Text);
    }

    [Theory]
    [InlineData("stat_reset")]
    [InlineData("crst")]
    [InlineData("orst")]
    public async Task Reset_needs_an_administrator(string command)
    {
        var console = await servers.GetAsync();
        string url = $"/commands/{command}";
        Assert.StartsWith("Basic", (await console.Api().GetAsync(url)).Expect(401).Header("WWW-Authenticate"));
        (await console.Api().SendAsync("HEAD", url)).Expect(401);
        Assert.Contains("administrator", (await console.Api("editor").GetAsync(url)).Expect(403)["error"]);
        (await console.Api("super").GetAsync(url, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document")).Expect(403);
        Assert.Null((await console.Api("super").GetAsync(url)).Expect(200)["error"]);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Commands_follow_required_logins_without_the_console()
    {
        await using var console = await StartAsync(
            ServerKind.Silo, "--console", "false", "--enforce-auth-enabled", "true", "--enforce-auth-schemes", "digest");
        await console.Client.CreateAsync("/open", "", CreateOptions.Ephemeral);
        await console.Client.ExistsAsync("/open", static _ => { });
        using var wrong = new ApiClient(console.Url, "editor", "wrong");

        foreach (string page in s_listings)
        {
            Assert.DoesNotContain("/open", (await console.Api().GetAsync(page)).Expect(200).Text);
            Assert.Contains("/open", (await console.Api("editor").GetAsync(page)).Expect(200).Text);
            (await wrong.GetAsync(page)).Expect(401);
        }
        Assert.Equal("1", (await wrong.GetAsync("/commands/wchs")).Expect(200)["num_total_watches"]);
    }
}
