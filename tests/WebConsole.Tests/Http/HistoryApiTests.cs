using System.Text.RegularExpressions;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class HistoryApiTests(SharedServers servers)
{
    [Fact]
    public async Task Filters_apply_only_if_they_are_given()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await using var deploy = await console.ConnectAsync("deploy");
        await deploy.CreateAsync($"{root}/lock", "", CreateOptions.Ephemeral);
        await deploy.SetDataAsync(root, "new");
        using var api = console.Api();

        Assert.Equal(["setData ", "create /lock", "create "], await ListAsync(api, root, ""));
        Assert.Equal(["setData ", "create "], await ListAsync(api, root, "ephemeral=false&since=10+minutes+ago"));
        Assert.Equal(["create /lock"], await ListAsync(api, root, $"operation=create,delete&client={deploy.Session}"));
        Assert.Equal(["create /lock"], await ListAsync(api, root, "search=/LOCK"));
        Assert.Equal(["setData "], await ListAsync(api, root, "operation=update&client=127.0.0.1:51234"));
        Assert.Empty(await ListAsync(api, root, "until=2001-01-01"));
        Assert.Equal(2, (int)(await api.GetAsync($"history{root}?group=true")).Json["changes"]![0]!["group"]!["count"]!);
    }

    [Fact]
    public async Task Groups_and_filters_reveal_no_hidden_change()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/item-0000000001", "", OnlyFor(DigestOf("editor")));
        await console.Client.DeleteAsync($"{root}/item-0000000001");
        await console.Client.CreateAsync($"{root}/item-0000000002", "");
        foreach (var (user, count) in new[] { ("editor", 3), ("second", 1) })
        {
            using var reader = console.Api(user);
            var page = (await reader.GetAsync($"history{root}?recursive=true&group=true")).Json;
            var items = page["changes"]!.AsArray().Where(one => (string?)one!["path"] != root);
            Assert.Equal(count, items.Sum(static one => (int)one!["group"]!["count"]!));
        }
        using var api = console.Api("second");
        Assert.Equal(
            (await api.GetAsync($"history{root}?recursive=true&limit=1&search=other")).Text,
            (await api.GetAsync($"history{root}?recursive=true&limit=1&search=item-0000000001")).Text);
    }

    [Fact]
    public async Task Deletion_in_several_transactions_is_undone_from_its_start()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        foreach (string name in (string[])["shop", "shop/a", "shop/b"])
            await console.Client.CreateAsync($"{root}/{name}", "");
        foreach (string name in (string[])["shop/b", "shop/a", "shop"])
            await console.Client.DeleteAsync($"{root}/{name}");
        using var api = console.Api();

        var changes = (await api.GetAsync($"history{root}?recursive=true")).Json["changes"]!;
        string start = $"{changes[2]!["zxid"]}";
        Assert.Equal(start, $"{changes[0]!["deletionStart"]}");
        Assert.Null(changes[1]!["deletionStart"]);
        foreach (string view in (string[])["group=true", "group=false", "only=true"])
        {
            string page = (await api.GetAsync($"/history{root}/shop?{view}")).Expect(200).Text;
            Assert.Equal([start], Regex.Matches(page, @"--before (0x\w+)").Select(static match => match.Groups[1].Value));
        }
    }

    [Theory]
    [InlineData("since=soon")]
    [InlineData("since=1m&until=2m")]
    [InlineData("operation=set")]
    [InlineData("since=now-1M")]
    [InlineData("since=2999-01-01")]
    [InlineData("since=0x7000000000000000")]
    [InlineData("until=0x7000000000000000")]
    [InlineData("client=10.0.0.")]
    [InlineData("from=now-1h")]
    public async Task Invalid_filter_is_a_bad_request(string query)
    {
        using var api = (await servers.GetAsync()).Api();
        Assert.Contains(query.Split('=')[0], (await api.GetAsync($"history?{query}")).Expect(400)["detail"]);
    }

    private static async Task<IEnumerable<string>> ListAsync(ApiClient api, string root, string query) =>
        (await api.GetAsync($"history{root}?recursive=true&{query}")).Expect(200).Json["changes"]!.AsArray()
            .Select(change => $"{change!["operation"]} {change["path"]!.ToString()[root.Length..]}");
}
