using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

/// <summary>A form does once what its summary has shown, and keeps its text.</summary>
[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class FormTests(SharedServers servers)
{
    [Theory]
    [InlineData("edit", "Data")]
    [InlineData("acl", "Id of entry 2")]
    public async Task Back_button_does_not_hide_the_change_of_another_tab(string action, string field)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync("old");
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/{action}{root}");
        await TypeAsync("first");
        await console.Client.SetDataAsync(root, "theirs");
        await console.Client.SetAclAsync(root, [Acl.Open, new Acl(Permissions.Read, new Identity("sasl", "theirs"))]);

        await tab.Page.GoBackAsync();
        await TypeAsync("second");
        await tab.Button("Save").ClickAsync();

        await Expect(tab[".risks"]).ToContainTextAsync("Another client has changed");
        await Expect(tab.Field("Save anyway")).ToBeFocusedAsync();
        Assert.Equal((1, 1), await console.Client.ExistsAsync(root) is { } stat ? (stat.Version, stat.Aversion) : default);

        async Task TypeAsync(string text)
        {
            await tab.Field(field).FillAsync(text);
            if (action == "acl")
            {
                await tab.Field("Scheme of entry 2").SelectOptionAsync("sasl");
                await tab.Field("read for entry 2").CheckAsync();
            }
            await tab.PressAsync("Review");
        }
    }

    [Fact]
    public async Task Changed_ACL_of_the_parent_needs_a_new_summary()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        Acl[] two = [new(Permissions.All, DigestOf("editor")), new(Permissions.All, DigestOf("second"))];
        await console.Client.SetAclAsync(root, two);
        await using var tab = await servers.OpenAsync(console, "editor");
        await ReviewCreateAsync(tab, root, isSequential: false);
        await console.Client.SetAclAsync(root, [Acl.Open]);

        await tab.PressAsync("Create");

        await Expect(tab.Alert).ToContainTextAsync("Review the new summary");
        await Expect(tab[".changes"]).ToContainTextAsync("everyone: all permissions");
        Assert.Empty((await console.Client.GetChildrenAsync(root)).Names);
    }

    [Fact]
    public async Task Double_click_has_one_effect_on_a_slow_link()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var job = await CreateJobAsync(console);
        await using var link = new TcpProxy(new(System.Net.IPAddress.Loopback, console.Url.Port))
        {
            Delay = TimeSpan.FromMilliseconds(150),
        };
        await using var tab = await servers.OpenAsync(new Uri($"http://{link.EndPoint}"));
        await tab.LogInAsync("editor");

        await ReviewCreateAsync(tab, root, isSequential: true);
        await tab.NavigateAsync(() => tab.Button("Create").DblClickAsync(new() { Delay = 50 }));
        await Expect(tab["#result"]).ToContainTextAsync("Created.");
        await tab.GoAsync($"/job{job.Path}");
        await tab.NavigateAsync(() => tab.Button("Run now").DblClickAsync(new() { Delay = 50 }));
        await Expect(tab["#result"]).ToContainTextAsync("is requested");

        Assert.Single((await console.Client.GetChildrenAsync(root)).Names);
        Assert.Single((await job.Controller.GetStatusAsync()).Requested);
        await console.Client.DeleteRecursiveAsync(job.Path);
    }

    [Theory]
    [InlineData("create", "name=item-&sequential=true&format=text", "Created")]
    [InlineData("edit", "data=new&format=text", "Saved")]
    [InlineData("rename", "target={0}-renamed", "Renamed")]
    public async Task Server_applies_a_repeated_form_once(string action, string fields, string result)
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        using var api = console.Api("editor");
        fields = fields.Replace("{0}", root);
        string summary = (await SendAsync(fields)).Expect(200).Text;
        fields += string.Concat(Regex.Matches(summary, "name=\"(confirm|form-id)\" value=\"(\\w+)\"")
            .Select(static match => $"&{match.Groups[1]}={match.Groups[2]}"));

        Reply[] replies = [.. await Task.WhenAll(SendAsync(fields), SendAsync(fields)), await SendAsync(fields)];

        string[] urls = [.. replies.Select(static reply => reply.Expect(303).Header("Location")!)];
        Assert.Single(urls.DistinctBy(static url => url.Split('?')[0]));
        string cookie = $"Cookie: {replies[^1].Header("Set-Cookie")!.Split(';')[0]}";
        Assert.Contains($"{result}. The form was sent again", (await api.GetAsync(urls[^1], cookie)).Expect(200).Text);
        Assert.DoesNotContain("id=\"result\"", (await api.GetAsync(urls[^1], cookie[..^4])).Text);
        Assert.DoesNotContain("id=\"result\"", (await api.GetAsync(urls[0], cookie)).Text);

        Task<Reply> SendAsync(string body) =>
            api.SendAsync("POST", $"/{action}{root}", new StringContent(body, null, "application/x-www-form-urlencoded"));
    }

    [Fact]
    public async Task Text_survives_the_end_of_a_login()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync(), text = $"\n<b>{new string('x', 40_000)}\nend";
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/create{root}");
        await tab.Field("Name").FillAsync(" child ");
        await tab.Field("Data").FillAsync(text);
        await tab.Page.Context.ClearCookiesAsync();

        await tab.PressAsync("Review");
        await Expect(tab.Alert).ToContainTextAsync("Nothing was changed");
        await LogInAsync(tab, "editor", "wrong");
        await LogInAsync(tab, "viewer", PasswordOf("viewer"));
        await Expect(tab.Alert).ToContainTextAsync("may only read");
        await LogInAsync(tab, "editor", PasswordOf("editor"));
        await Expect(tab.Field("Data")).ToHaveValueAsync(text);
        await tab.PressAsync("Review");
        Assert.DoesNotContain(PasswordOf("editor"), await tab.Page.ContentAsync());

        await tab.Page.Context.ClearCookiesAsync();
        await tab.PressAsync("Create");
        await tab.LogInAsync("editor");
        await tab.PressAsync("Use the login of another tab");
        await Expect(tab.Alert).ToContainTextAsync("Nothing was changed");
        Assert.Empty((await console.Client.GetChildrenAsync(root)).Names);
        await tab.PressAsync("Review");
        await tab.PressAsync("Create");
        Assert.Equal(text, (await console.Client.GetDataAsync($"{root}/child")).Text);
    }

    [Fact]
    public async Task Visitor_returns_to_the_dead_letters_after_the_login()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        var queue = new DistributedQueue(console.Client, $"{root}/queue", $"{root}/claims", new() { MaxAttempts = 1 });
        await queue.PutAsync(default);
        await (await queue.TakeAsync()).FailAsync($"first\r\nsecond{new string('x', 600)}");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/dead-letters{root}/queue");
        Assert.Matches("^first\nsecondx+…$", await tab["td[data-label=Reason] bdi"].TextContentAsync());

        await tab.PressAsync("Put back");
        await LogInAsync(tab, "editor", PasswordOf("editor"));
        await Expect(tab.Alert).ToContainTextAsync("Nothing was changed");
        await tab.PressAsync("Delete");
        await tab.PressAsync("Delete");

        await Expect(tab["#result"]).ToHaveTextAsync("1 dead letter was deleted.");
        await tab.ShowsAsync("no dead letters");
    }

    [Fact]
    public async Task Logout_ends_only_its_own_login()
    {
        var console = await servers.GetAsync();
        await using Tab tab = await servers.OpenAsync(console, "editor"), other = await servers.OpenAsync(console, "editor");
        var cookie = Assert.Single(await tab.Page.Context.CookiesAsync());
        await tab.GoAsync("/");

        await tab.PressAsync("Log out");

        await tab.Page.Context.AddCookiesAsync([new() { Name = cookie.Name, Value = cookie.Value, Url = $"{console.Url}" }]);
        Assert.Equal(401, await tab.GoAsync("/create"));
        Assert.Equal(200, await other.GoAsync("/create"));
        await tab.LogInAsync("editor");
        Assert.Equal(200, await tab.GoAsync("/create"));
    }

    [Fact]
    public async Task Command_without_an_effect_is_no_success_and_keeps_its_page()
    {
        var console = await servers.GetAsync();
        var job = await CreateJobAsync(console);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/job{job.Path}?step=day");
        await tab.Field("Update every 3 s").UncheckAsync();
        await job.Controller.PauseAsync();

        await tab.PressAsync("Pause");
        await Expect(tab.Alert).ToContainTextAsync("is paused already");
        await console.Server.ExpectOutputAsync($"operation=pauseJob\tznode={job.Path}\tresult=failure");
        await tab.Field("From").FillAsync("soon");
        await tab.PressAsync("Fill");
        await Expect(tab.Field("From")).ToHaveValueAsync("soon");
        await tab.PressAsync("Resume");
        await tab.NavigateAsync(() => tab["#grid a"].Last.ClickAsync());
        await Expect(tab.Link("By day")).ToHaveAttributeAsync("aria-current", "true");

        await job.Controller.PauseAsync();
        await Expect(tab.Button("Resume")).ToBeVisibleAsync();
        await console.Client.DeleteRecursiveAsync(job.Path);
    }

    [Fact]
    public async Task Restriction_of_the_own_address_asks_and_spares_the_pages()
    {
        await using var console = await StartAsync(ServerKind.Silo);
        await using Tab tab = await servers.OpenAsync(console, "super"), editor = await servers.OpenAsync(console, "editor");
        await tab.GoAsync("/restrictions");
        await tab.Field("Address or login").FillAsync("alice");
        await tab.PressAsync("Limit");
        await Expect(tab.Alert).ToContainTextAsync("The client is not valid");
        await Expect(tab.Field("Address or login")).ToHaveValueAsync("alice");
        await tab.Field("Address or login").FillAsync("127.0.0.1");
        await tab.PressAsync("Block");
        await tab.ShowsAsync("Restrict your own address?");
        await tab.PressAsync("Cancel");
        await Expect(tab.Field("Address or login")).ToHaveValueAsync("127.0.0.1");
        await tab.ShowsAsync("No client is limited or blocked.");
        await tab.PressAsync("Block");
        await tab.PressAsync("Block");
        await Expect(tab["#result"]).ToHaveTextAsync("ip:127.0.0.1 is blocked.");

        Assert.Equal(200, await editor.GoAsync("/tree/zookeeper"));
        using var super = console.Api("super");
        await using var blocked =
            new CoordinationClient(new CoordinationClientOptions { ConnectionString = console.Server.HostAndPort });
        _ = blocked.ExistsAsync("/").AsTask();
        await Wait.UntilAsync(ReportsBlockAsync);
        await tab.PressAsync("Lift");
        Assert.False(await ReportsBlockAsync());
        await tab.Page.GoBackAsync();
        await tab.ShowsAsync("No client is limited or blocked.");
        await Expect(tab["#result"]).ToHaveCountAsync(0);

        async Task<bool> ReportsBlockAsync() => (await super.GetAsync("top")).Expect(200).Text.Contains("block");
    }

    private static async Task<(string Path, DistributedJobController Controller)> CreateJobAsync(ConsoleUnderTest console)
    {
        string path = $"{await console.CreateRootAsync()}/job";
        await new DistributedJob(console.Client, path, JobSchedule.Every(TimeSpan.FromDays(1)))
            .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        return (path, new DistributedJobController(console.Client, path));
    }

    private static async Task ReviewCreateAsync(Tab tab, string parent, bool isSequential)
    {
        await tab.GoAsync($"/create{parent}");
        await tab.Field("Name").FillAsync("child");
        await tab.Field("Append a number").SetCheckedAsync(isSequential);
        await tab.PressAsync("Review");
    }

    private static async Task LogInAsync(Tab tab, string user, string password)
    {
        await tab.Field("User name").FillAsync(user);
        await tab.Field("Password").FillAsync(password);
        await tab.PressAsync("Log in");
    }
}
