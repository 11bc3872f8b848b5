using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class TreeTests(SharedServers servers)
{
    private const string Names = "#children tbody a";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Data_is_shown_as_JSON_XML_text_or_bytes(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync("""{"host":"db1","ports":[1]}""");
        await console.Client.CreateAsync($"{root}/xml", "<a><b>1</b></a>");
        await console.Client.CreateAsync($"{root}/binary", new byte[] { 0xff, 0, 65 });
        await using var tab = await servers.OpenAsync(console);

        await tab.GoAsync("/");
        await tab.Field("Go to path").FillAsync(root);
        await tab.NavigateAsync(() => tab.Page.Keyboard.PressAsync("Enter"));
        Assert.EndsWith($"/tree{root}", tab.Page.Url);
        Assert.StartsWith("{\n  \"host\": \"db1\",\n", await tab["#data"].TextContentAsync());
        await tab.ShowsAsync("everyone: all permissions");
        await Expect(tab["dd time"].First)
            .ToContainTextAsync(new Regex(@"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC \((just now|.* ago)\)"));
        await tab.FollowAsync("Text");
        Assert.Equal("""{"host":"db1","ports":[1]}""", await tab["#data"].TextContentAsync());
        await tab.FollowAsync("xml");
        Assert.Equal("<a>\n  <b>1</b>\n</a>", await tab["#data"].TextContentAsync());
        await tab.FollowAsync(root[1..]);
        await tab.FollowAsync("binary");
        await Expect(tab["#data"]).ToHaveTextAsync("000000 ff 00 41 ..A");
        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Link("Download").ClickAsync());
        Assert.Equal([0xff, 0, 65], await File.ReadAllBytesAsync(await download.PathAsync()));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Unusual_names_and_data_stay_text(ServerKind kind)
    {
        const string markup = "<img src=x onerror=\"document.title='run'\">";
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        (string Name, string Shown)[] names =
        [
            (markup, markup), ("a b?c#d%2F&e+\\", "a b?c#d%2F&e+\\"), ("evil\u202Egnp", @"evil\u{202e}gnp"),
            ("שלום עולם", "שלום עולם"),
        ];
        foreach (var (name, _) in names)
            await console.Client.CreateAsync($"{root}/{name}", $"</code></pre></textarea>{markup}\0\u001b[31m\u202E");
        await using var tab = await servers.OpenAsync(console, "editor");
        foreach (var (_, shown) in names)
        {
            await tab.GoAsync($"/tree{root}");
            await tab.FollowAsync(shown);
            await Expect(tab["h1"]).ToHaveTextAsync($"{root}/{shown}");
            await Expect(tab["#data"]).ToHaveTextAsync($@"</code></pre></textarea>{markup}\x00\x1b[31m\u{{202e}}");
        }
        string[] pages = ["size", "delete", .. kind == ServerKind.Silo ? (string[])["history"] : []];
        foreach (string url in pages.Select(page => $"/{page}{root}").Append(Tab.UrlOf("tree", $"{root}/{markup}/missing")))
        {
            await tab.GoAsync(url);
            await tab.ShowsAsync(markup);
            await Expect(tab["main img"]).ToHaveCountAsync(0);
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Search_finds_descendants_and_quota_shows_its_usage(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await SampleData.SetQuotaAsync(console.Client, root, "count=2,bytes=1000");
        await console.Client.EnsurePathAsync($"{root}/a/Needle");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/tree{root}");
        await tab.ShowsAsync("3 of 2 znodes (soft limit) exceeded");
        await tab.Field("Search names").FillAsync("needle");
        await tab.ShowsAsync("No name contains this text.");
        await tab.Field("All levels").CheckAsync();
        await tab.FollowAsync("a/Needle");
        await tab.ShowsAsync($"for {root}");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    [Trait("Length", "release")]
    [Trait("Part", "soak")]
    public async Task Million_children_are_paged_and_searched_while_typing(ServerKind kind)
    {
        await using var console = await ConsoleUnderTest.StartAsync(kind);
        await console.Client.CreateAsync("/m", "");
        await Parallel.ForAsync(0, 5000, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (batch, cancellationToken) =>
        {
            var transaction = console.Client.BeginTransaction();
            for (int i = 0; i < 200; i++)
                transaction.Create($"/m/n{batch * 200 + i:d6}");
            await transaction.CommitAsync(cancellationToken);
        });
        await using var tab = await servers.OpenAsync(console, "editor");

        await tab.GoAsync("/tree/m");
        await tab.ShowsAsync("Children 1,000,000");
        await Expect(tab[Names]).ToHaveCountAsync(100);
        await tab.FollowAsync("Next page");
        await Expect(tab[Names].First).ToHaveTextAsync("n000100");
        await tab.FollowAsync("First page");
        await tab.Field("Search names").PressSequentiallyAsync("N99999");
        await Expect(tab[Names]).ToHaveTextAsync(Enumerable.Range(999_990, 10).Select(static i => $"n{i}"));
        await Expect(tab.Page).ToHaveURLAsync("/tree/m?search=N99999");
        await tab.FollowAsync("Delete");
        await Expect(tab.Alert).ToContainTextAsync("at most 10,000 znodes");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Megabyte_is_shown_and_edited(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string data = string.Concat(Enumerable.Range(0, 1000).Select(static line => $"line {line} ".PadRight(999, 'x') + "\n"));
        string root = await console.CreateRootAsync(data);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/tree{root}");
        await tab.FollowAsync("Show all");
        Assert.Equal(data, await tab["#data"].TextContentAsync());
        await tab.FollowAsync("Edit");
        await tab.Field("Data").EvaluateAsync("editor => { editor.value = editor.value.replace('line 500 ', 'changed ') }");
        await tab.PressAsync("Review");
        await Expect(tab["ins"]).ToContainTextAsync("changed x");
        await tab.PressAsync("Save");
        Assert.Equal(data.Replace("line 500 ", "changed "), (await console.Client.GetDataAsync(root)).Text);
    }
}
