namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class HistoryTests(SharedServers servers)
{
    [Fact]
    public async Task History_shows_who_deleted_a_znode_and_restores_it()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var deploy = await console.ConnectAsync("deploy");
        Acl[] acl = [new(Permissions.Read | Permissions.Write, Identity.Anyone)];
        await deploy.CreateAsync($"{root}/x", "one", new CreateOptions { Acl = acl });
        await deploy.SetDataAsync($"{root}/x", "two");
        await deploy.DeleteAsync($"{root}/x");
        await using var tab = await servers.OpenAsync(console, "editor");

        Assert.Equal(404, await tab.GoAsync($"/tree{root}/x"));
        await tab.FollowAsync("Show its history");
        await tab.ShowsAsync("The history reaches back to");
        await Expect(tab[".history .tag"]).ToHaveTextAsync(["deleted", "data set", "created"]);
        await Expect(tab[".history li"].First).ToContainTextAsync($"by digest:deploy from 127.0.0.1 · session {deploy.Session}");
        await Expect(tab[".history li"].Nth(1).Locator("del, ins")).ToHaveTextAsync(["one", "two"]);
        await tab.FollowAsync("Restore previous value");
        await tab.PressAsync("Restore");
        Assert.Equal("two", (await deploy.GetDataAsync($"{root}/x")).Text);
        Assert.Equal(acl, (await deploy.GetAclAsync($"{root}/x")).Entries);

        await tab.FollowAsync("Past changes");
        await Expect(tab[".history li"].First).ToContainTextAsync("by digest:editor from 127.0.0.1");
        await tab.NavigateAsync(() => tab.Link("Restore previous value").Last.ClickAsync());
        await Expect(tab["del, ins"]).ToHaveTextAsync(["two", "one"]);
        // The first restore has created the znode again.
        await tab.Field("Restore anyway").CheckAsync();
        await tab.PressAsync("Restore");
        Assert.Equal("one", (await deploy.GetDataAsync($"{root}/x")).Text);
    }

    [Fact]
    public async Task Restored_child_brings_back_the_ACL_of_its_parent()
    {
        var console = await servers.GetAsync();
        string keys = $"{await console.CreateRootAsync()}/keys";
        var secret = ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor"));
        await console.Client.CreateAsync(keys, "master", secret);
        await console.Client.CreateAsync($"{keys}/db", "password", secret);
        await console.Client.DeleteRecursiveAsync(keys);
        await using var tab = await servers.OpenAsync(console, "editor");

        foreach (string path in (string[])[$"{keys}/db", keys])
        {
            await tab.GoAsync($"/history{path}?only=true");
            await tab.FollowAsync("Restore previous value");
            await tab.PressAsync("Restore");
            Assert.Equal(secret.Acl, (await console.Client.GetAclAsync(keys)).Entries);
        }

        Assert.Equal("master", (await console.Client.GetDataAsync(keys)).Text);
    }

    [Fact]
    public async Task Restore_offers_private_access_if_the_ACL_of_a_parent_is_hidden()
    {
        var console = await servers.GetAsync();
        string keys = $"{await console.CreateRootAsync()}/keys";
        await console.Client.CreateAsync(keys, "", ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("second")));
        await console.Client.CreateAsync($"{keys}/db", "open");
        await console.Client.DeleteRecursiveAsync(keys);
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/history{keys}/db");

        await tab.FollowAsync("Restore previous value");
        await Expect(tab[".risks"]).ToContainTextAsync($"{keys} needs your consent, because the earlier ACL is hidden");
        await tab.Field("Restore anyway").CheckAsync();
        await tab.PressAsync("Restore");

        Assert.Equal(ConsoleUnderTest.DigestOf("editor"), Assert.Single((await console.Client.GetAclAsync(keys)).Entries).Identity);
    }

    [Fact]
    public async Task Visitor_sees_no_open_child_of_a_protected_parent()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/keys", "", ConsoleUnderTest.OnlyFor(ConsoleUnderTest.DigestOf("editor")));
        await console.Client.CreateAsync($"{root}/keys/hidden-name", "hidden-value");
        await console.Client.CreateAsync($"{root}/visible", "");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync($"/history{root}");
        await tab.ShowsAsync($"{root}/visible");
        await Expect(tab.Main).Not.ToContainTextAsync("hidden-");
    }

    [Fact]
    public async Task History_of_a_subtree_is_paged()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using (var worker = await console.ConnectAsync("worker"))
            await Task.WhenAll(
                Enumerable.Range(0, 30).Select(i => worker.CreateAsync($"{root}/{i}", "", CreateOptions.Ephemeral).AsTask()));
        await Wait.UntilAsync(async () => await console.Client.CountDescendantsAsync(root) == 0, () => "the session is open");
        await using var tab = await servers.OpenAsync(console);
        await tab.GoAsync("/history");
        await tab.Field("Path, also of a deleted znode").FillAsync(root);
        await tab.PressAsync("Show history");
        await Expect(tab[".history li"]).ToHaveCountAsync(1);
        await tab.FollowAsync("Every change");
        await tab.Field("Ephemeral znodes").CheckAsync();
        await tab.PressAsync("Filter");
        await Expect(tab[".history li"].First).ToContainTextAsync("at the end of the session of digest:worker");
        await tab.FollowAsync("Older changes");
        await Expect(tab[".history li"]).ToHaveCountAsync(11);
        await tab.FollowAsync("Newest changes");
        await Expect(tab[".history li"]).ToHaveCountAsync(50);
        await tab.FollowAsync("Only this znode");
        await Expect(tab[".history li"]).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task History_is_hidden_for_ZooKeeper()
    {
        await using var tab = await servers.OpenAsync(await servers.GetAsync(ServerKind.ZooKeeper));
        await tab.GoAsync("/");
        await Expect(tab["header nav a"]).ToHaveTextAsync(["Tree", "Locks", "Jobs", "Queues", "Sessions", "Cluster", "Size"]);
        await Expect(tab["a[href^='/history']"]).ToHaveCountAsync(0);
        Assert.Equal(404, await tab.GoAsync("/history"));
    }
}
