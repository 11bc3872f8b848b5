using System.Text;
using Coordination.Client.Recipes;
using Coordination.WebConsole.Tests.Formats;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ExpandableTreeTests(SharedServers servers)
{
    private const string Names = "#children tbody a";
    private const string Previews = "#children .preview";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Znodes_expand_in_pages_collapse_and_stay_expanded_after_Back(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        foreach (string path in (string[])["a b?/many", "gone/child", "z"])
            await console.Client.EnsurePathAsync($"{root}/{path}");
        string[] many = [.. Enumerable.Range(10, 30).Select(static i => $"n{i}")];
        await Task.WhenAll(many.Select(name => console.Client.CreateAsync($"{root}/a b?/many/{name}", $"of {name}").AsTask()));
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/tree{root}");

        await tab.Button("Children of a b?").PressAsync("Enter");
        await tab.Button("Children of many").ClickAsync();
        await Expect(tab[Names]).ToHaveTextAsync(["a b?", "many", .. many[..25], "gone", "z"]);
        await tab.Button("Show more children of many").ClickAsync();
        await Expect(tab[Names]).ToHaveTextAsync(["a b?", "many", .. many, "gone", "z"]);
        await Expect(tab.Link("n35")).ToBeFocusedAsync();
        await tab.ShowsAsync("of n39");
        Assert.True((await tab.Link("n39").BoundingBoxAsync())!.X > (await tab.Link("many").BoundingBoxAsync())!.X);

        await tab.FollowAsync("n39");
        await Expect(tab["h1"]).ToHaveTextAsync($"{root}/a b?/many/n39");
        await tab.Page.GoBackAsync();
        await Expect(tab.Button("Children of many")).ToHaveAttributeAsync("aria-expanded", "true");
        await tab.Button("Children of a b?").ClickAsync();
        await Expect(tab[Names]).ToHaveTextAsync(["a b?", "gone", "z"]);

        await console.Client.DeleteRecursiveAsync($"{root}/gone");
        await tab.Button("Children of gone").ClickAsync();
        await Expect(tab.Alert).ToHaveTextAsync($"{root}/gone does not exist.");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Previews_are_short_and_respect_ACLs(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/binary", new byte[] { 0xff, 0, 65 });
        await console.Client.CreateAsync($"{root}/large", new string('x', 70_000));
        await console.Client.CreateAsync($"{root}/lines", "<b>a=1\n\n  b=2\u202E\n");
        await console.Client.CreateAsync($"{root}/long", new string('y', 60_000));
        await console.Client.CreateAsync($"{root}/private", "secret", OnlyFor(DigestOf("editor")));
        await console.Client.CreateAsync($"{root}/private/secret-child", "");
        await using var tab = await servers.OpenAsync(console, "second");
        await tab.GoAsync($"/tree{root}");
        await Expect(tab[Previews]).ToHaveTextAsync(
            ["bytes ff 00 41", "too large for a preview", @"<b>a=1 b=2\u{202e}", new string('y', 120) + "…", ""]);
        await Expect(tab["#children tbody tr"].Last).ToContainTextAsync("no access");

        using ApiClient second = console.Api("second"), editor = console.Api("editor");
        Assert.DoesNotContain("secret", (await second.GetAsync($"/branch{root}")).Expect(200).Text);
        Assert.DoesNotContain("secret", (await second.GetAsync($"/branch{root}/private")).Expect(403).Text);
        Assert.Contains("secret", (await editor.GetAsync($"/branch{root}")).Expect(200).Text);
    }

    [Fact]
    public async Task Page_reads_at_most_a_megabyte_for_previews()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => console.Client.CreateAsync($"{root}/{i}", new byte[60_000]).AsTask()));
        await console.Client.CreateAsync($"{root}/small", "still shown");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/tree{root}");
        await Expect(tab[$"{Previews} code"]).ToHaveCountAsync(17 + 1);
        await tab.ShowsAsync("still shown");
    }

    [Fact]
    public async Task Data_of_recipes_is_text_in_previews_pages_and_the_history()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var schedulers = await SampleSchedulers.StartAsync(console, root);
        await new DistributedQueue(console.Client, $"{root}/queue", $"{root}/claims")
            .PutAsync(DecodedDataTests.Gzip(Encoding.UTF8.GetBytes("invoice 1041")));
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync($"/tree{root}/queue");
        await Expect(tab[Previews]).ToHaveTextAsync("queue item, gzip invoice 1041");
        await tab.NavigateAsync(() => tab[Names].ClickAsync());
        await Expect(tab["#data"]).ToHaveTextAsync("invoice 1041");
        await tab.ShowsAsync("Format: queue item, gzip");
        await tab.FollowAsync("Bytes");
        await Expect(tab["#data"]).ToContainTextAsync("00 01 00 01 01");
        await tab.FollowAsync("Past changes");
        await Expect(tab["ins"]).ToHaveTextAsync("invoice 1041");

        await tab.GoAsync($"/tree{root}/jobs/invoices");
        await Expect(tab["#data"]).ToContainTextAsync($"Last tick: {schedulers.Today:yyyy-MM-dd} 00:00:00 UTC, failed");
        // The failure also has a copy that outlasts its result.
        await Expect(tab[$"{Previews} .tag"]).ToHaveTextAsync(["job result", "job result"]);
        await tab.GoAsync($"/tree{root}/shards/orders");
        await Expect(tab["#data"]).ToContainTextAsync("Partitions: 8, members: 2");
    }
}
