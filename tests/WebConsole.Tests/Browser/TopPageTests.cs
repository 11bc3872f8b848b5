namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class TopPageTests(SharedServers servers)
{
    [Fact]
    public async Task Page_updates_and_leads_from_a_path_to_its_session()
    {
        await using var console = await ConsoleUnderTest.StartAsync(ServerKind.Silo);
        string root = await console.CreateRootAsync();
        await using CoordinationClient poller = await console.ConnectAsync(name: "<b>poller"),
            loader = await console.ConnectAsync(name: "loader");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/top{root}?by=errors");
        await tab.ShowsAsync("There were no errors in this time.");
        await tab.FollowAsync("Requests");

        await loader.CreateAsync($"{root}/blob", new byte[500_000]);
        await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => poller.ExistsAsync($"{root}/<i>flag").AsTask()));
        await Expect(tab["#clients .client-name"].First).ToHaveTextAsync("<b>poller");
        await Expect(tab["#paths td[data-label=Path]"].First).ToHaveTextAsync($"{root}/<i>flag");

        await tab.FollowAsync("Bytes");
        await Expect(tab["#clients .client-name"].First).ToHaveTextAsync("loader");
        await tab.FollowAsync($"{root}/blob");
        await Expect(tab["#clients .client-name"]).ToHaveTextAsync(["loader"]);
        await tab.FollowAsync("loader");
        await Expect(tab["h1"]).ToContainTextAsync($"{loader.Session}");
        await tab.FollowAsync("Top");
        await Expect(tab["h1"]).ToHaveTextAsync("Busiest clients and paths");
    }

    [Fact]
    public async Task Only_an_administrator_gets_links_to_restrict_clients()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var poller = await console.ConnectAsync(name: "poller");
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/top{root}");
        await PollUntilAsync(async () => await tab["#clients"].CountAsync() == 1);
        await Expect(tab["main a[href^='/restrictions']"]).ToHaveCountAsync(0);

        await tab.LogInAsync("super");
        await PollUntilAsync(async () => await tab.Link("Restrict").CountAsync() > 0);
        await tab.Page.ReloadAsync();
        await Expect(tab.Link("Restrict a client")).ToBeVisibleAsync();
        await tab.FollowAsync("Restrict");

        await Expect(tab.Field("Address or login")).ToHaveValueAsync("ip:127.0.0.1");

        Task PollUntilAsync(Func<Task<bool>> condition) => Wait.UntilAsync(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => poller.ExistsAsync(root).AsTask()));
            return await condition();
        });
    }
}
