using System.Text;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class ChangeTests(SharedServers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Create_copy_rename_and_delete_show_a_summary_first(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        var client = console.Client;
        string root = await console.CreateRootAsync();
        await using var tab = await servers.OpenAsync(console, "editor");

        await tab.GoAsync($"/tree{root}");
        await tab.FollowAsync("Create child");
        await tab.Field("Name").FillAsync("app//db");
        await tab.Field("Data").FillAsync("\nhost=db1");
        await tab.Field("Access").SelectOptionAsync("Only me");
        await tab.PressAsync("Review");
        await Expect(tab.Alert).ToContainTextAsync("empty name");
        await tab.Field("Name").FillAsync("app/db");
        await tab.PressAsync("Review");
        await Expect(tab[".changes code"]).ToHaveTextAsync([$"{root}/app", $"{root}/app/db"]);
        Assert.Null(await client.ExistsAsync($"{root}/app"));
        await tab.PressAsync("Create");
        await tab.ShowsAsync("digest:editor: all permissions");

        await client.CreateAsync($"{root}/app/alive", "", CreateOptions.Ephemeral);
        await client.CreateAsync($"{root}/app/item-0000000002", "");
        await tab.FollowAsync("app");
        await tab.FollowAsync("Copy");
        await tab.Field("New path").FillAsync($"{root}/copy");
        await tab.PressAsync("Review");
        await tab.ShowsAsync("Ephemeral znodes are left out: 1,");
        await tab.PressAsync("Copy");
        await tab.FollowAsync("Rename");
        await tab.Field("New path").FillAsync($"{root}/moved");
        await tab.PressAsync("Review");
        await tab.ShowsAsync($"Move 3 znodes from {root}/copy to {root}/moved.");
        if (kind == ServerKind.ZooKeeper)
            await tab.Field("Accept this loss").CheckAsync();
        await tab.PressAsync("Rename");
        Assert.Equal("\nhost=db1", (await client.GetDataAsync($"{root}/moved/db")).Text);
        Assert.Equal(DigestOf("editor"), Assert.Single((await client.GetAclAsync($"{root}/moved/db")).Entries).Identity);

        await client.CreateAsync($"{root}/kept", "");
        await tab.FollowAsync(root[1..]);
        await tab.Field("Select app").CheckAsync();
        await tab.Field("Select moved").CheckAsync();
        await tab.PressAsync("Delete selected");
        await tab.ShowsAsync("Delete 7 znodes.");
        await client.CreateAsync($"{root}/moved/late", "");
        await tab.PressAsync("Delete");
        await Expect(tab.Alert).ToContainTextAsync("Nothing was changed");
        await tab.ShowsAsync("Delete 8 znodes.");
        await tab.PressAsync("Delete");
        Assert.Equal(["kept"], (await client.GetChildrenAsync(root)).Names);
        await tab.PressAsync("Delete selected");
        await Expect(tab.Alert).ToContainTextAsync("Select the children");
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Second_user_cannot_overwrite_a_change_unseen(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync("same\nold");
        await using Tab first = await servers.OpenAsync(console, "editor"), second = await servers.OpenAsync(console, "second");
        foreach (var (tab, text) in ((Tab, string)[])[(first, "same\nfirst"), (second, "same\nsecond")])
        {
            await tab.GoAsync($"/edit{root}");
            await tab.Field("Data").FillAsync(text);
            await tab.PressAsync("Review");
            await Expect(tab["del"]).ToHaveTextAsync("old");
        }
        await first.PressAsync("Save");
        await second.PressAsync("Save");
        await Expect(second.Alert).ToContainTextAsync("Nothing was changed");
        await Expect(second["del, ins"]).ToHaveTextAsync(["first", "second"]);
        Assert.Equal("same\nfirst", (await console.Client.GetDataAsync(root)).Text);

        await second.PressAsync("Back");
        await Expect(second.Field("Data")).ToHaveValueAsync("same\nsecond");
        await second.PressAsync("Review");
        await second.ShowsAsync("Another client has changed this znode since you opened the editor.");
        await second.Field("Save anyway").CheckAsync();
        await second.PressAsync("Save");
        Assert.Equal("same\nsecond", (await console.Client.GetDataAsync(root)).Text);
    }

    [Theory]
    [InlineData("\uFEFFa\r\nb\r\n", "!", "\uFEFFa\r\nb\r\n!")]
    [InlineData("\n\t</textarea>&amp; שלום 😀\u2028\n", "!", "\n\t</textarea>&amp; שלום 😀\u2028\n!")]
    [InlineData("a\r\nb\n\0\u0085", " 21", "a\r\nb\n\0\u0085!")]
    public async Task Editing_changes_only_what_the_user_types(string data, string typed, string saved)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(data);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/edit{root}");
        await tab.Field("Data").PressAsync("Control+End");
        await tab.Page.Keyboard.TypeAsync(typed);
        await tab.PressAsync("Review");
        await tab.PressAsync("Save");
        Assert.Equal(Encoding.UTF8.GetBytes(saved), (await console.Client.GetDataAsync(root)).Data.ToArray());
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Keyboard_suffices_to_log_in_create_delete_and_log_out(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/tree{root}");

        await EnterAsync("Create child");
        await Expect(tab.Field("User name")).ToBeFocusedAsync();
        await tab.Page.Keyboard.TypeAsync("editor");
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.TypeAsync(PasswordOf("editor"));
        await EnterAsync("Log in");
        await Expect(tab.Field("Name")).ToBeFocusedAsync();
        await tab.Page.Keyboard.TypeAsync("job-");
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.PressAsync("Space");
        await EnterAsync("Review");
        await EnterAsync("Create");
        await Expect(tab["h1"]).ToHaveTextAsync($"{root}/job-0000000000");
        await EnterAsync("Delete");
        await EnterAsync("Delete");
        await tab.ShowsAsync("Deleted.");
        Assert.Empty((await console.Client.GetChildrenAsync(root)).Names);
        await EnterAsync("Log out");
        Assert.Equal(401, await tab.GoAsync($"/edit{root}"));

        async Task EnterAsync(string name)
        {
            for (int presses = 0; !await tab.Page.EvaluateAsync<bool>("name => document.activeElement.innerText === name", name);
                presses++)
            {
                Assert.True(presses < 40, $"the key Tab does not reach {name}");
                await tab.Page.Keyboard.PressAsync("Tab");
            }
            await tab.NavigateAsync(() => tab.Page.Keyboard.PressAsync("Enter"));
        }
    }

    [Fact]
    public async Task Breaking_valid_JSON_asks_first_and_the_diff_marks_the_words()
    {
        const string valid = "{\n  \"host\": \"db1\"\n}", broken = "{\n  \"host\": <b>db2\n}";
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(valid);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/edit{root}");
        await tab.Field("Data").FillAsync(valid.Replace("db1", "db2"));
        await tab.PressAsync("Review");
        await Expect(tab["mark"]).ToHaveTextAsync(["db1", "db2"]);
        Assert.Equal("  \"host\": \"db2\"", await tab["ins"].TextContentAsync());
        await Expect(tab.Field("Save anyway")).ToHaveCountAsync(0);

        await tab.PressAsync("Back");
        await tab.Field("Data").FillAsync(broken);
        await tab.PressAsync("Review");
        await tab.ShowsAsync("The data was valid JSON, and no longer is. Line 2: '<' is an invalid start of a value.");
        await tab.Button("Save").ClickAsync();
        await Expect(tab.Field("Save anyway")).ToBeFocusedAsync();
        Assert.Equal(valid, (await console.Client.GetDataAsync(root)).Text);
        await tab.Field("Save anyway").CheckAsync();
        await tab.PressAsync("Save");
        Assert.Equal(broken, (await console.Client.GetDataAsync(root)).Text);
    }

    [Fact]
    public async Task Pages_show_spaces_and_emojis_and_reject_impossible_changes_early()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync("""{"a":"😀 \\uD83D\\uDE00"}""");
        await console.Client.CreateAsync($"{root}/padded ", "");
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/open?path=+{root}");
        await Expect(tab["#data"]).ToContainTextAsync("""😀 \\uD83D\\uDE00""");
        await Expect(tab.Link("padded␣")).ToBeVisibleAsync();
        await tab.GoAsync($"/size{root}");
        await Expect(tab.Link("padded␣")).ToBeVisibleAsync();
        Assert.Equal(200, await tab.GoAsync($"/open?path={root}/padded+"));
        await Expect(tab["h1"]).ToHaveTextAsync($"{root}/padded␣");
        Assert.Equal(400, await tab.GoAsync("/delete/zookeeper"));
        foreach (string page in (string[])["jobs", "queues", "locks"])
        {
            await tab.GoAsync($"/{page}{root}?search=typo");
            await tab.ShowsAsync("contains this text");
        }
    }

    [Theory]
    [InlineData("copy", "cp")]
    [InlineData("rename", "mv")]
    public async Task Subtree_that_exceeds_a_request_gets_no_summary(string action, string command)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/a", "");
        // The paths and the data alone would fit.
        await Task.WhenAll(
            Enumerable.Range(0, 1000).Select(i => console.Client.CreateAsync($"{root}/a/{i}", new byte[1000]).AsTask()));
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/{action}{root}/a");
        await tab.Field("New path").FillAsync($"{root}/b");

        await tab.PressAsync("Review");

        await Expect(tab.Alert).ToContainTextAsync($"use the command coordination {command}");
        await console.Client.DeleteRecursiveAsync(root);
    }

    [Fact]
    public async Task Read_only_user_sees_no_actions()
    {
        var console = await servers.GetAsync();
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync("/tree/zookeeper");
        await tab.FollowAsync("Log in");
        await tab.Field("User name").FillAsync("viewer");
        await tab.PressAsync("Log in");
        await Expect(tab.Alert).ToContainTextAsync("password is wrong");
        await tab.Field("Password").FillAsync(PasswordOf("viewer"));
        await tab.PressAsync("Log in");
        await Expect(tab["h1"]).ToHaveTextAsync("/zookeeper");
        await Expect(tab["main .button, main button:not(.expand)"]).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Page_of_another_origin_cannot_use_the_login()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var tab = await servers.OpenAsync(console, "editor");
        // Another port of the same host gets the cookie in spite of SameSite.
        await using var proxy = new TcpProxy(new(System.Net.IPAddress.Loopback, console.Url.Port));
        await tab.GoAsync($"http://{proxy.EndPoint}/commands");
        await tab.Page.SetContentAsync(
            $"<form method=post action='{console.Url}api/v1/znodes{root}/forged'><button>Send</button></form>");
        var response = await tab.Page.RunAndWaitForResponseAsync(() => tab.Button("Send").ClickAsync(), "**/forged");
        Assert.Equal(403, response.Status);
        Assert.Null(await console.Client.ExistsAsync($"{root}/forged"));
    }
}
