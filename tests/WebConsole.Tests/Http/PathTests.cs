using System.Net;
using static Coordination.WebConsole.Tests.Support.ApiClient;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>A request reaches the znode that it names, or none.</summary>
[Collection(SharedServers.Name)]
public sealed class PathTests(SharedServers servers)
{
    [Theory]
    [InlineData("app%2Fdb", "app/db")]
    [InlineData("app%2fdb", "app/db")]
    [InlineData("app%252Fdb", "app%2Fdb")]
    [InlineData("%252e%252e", "%2e%2e")]
    [InlineData("a+b%20c%3F%23", "a+b c?#")]
    [InlineData("100%", "100%")]
    [InlineData("...", "...")]
    [InlineData("%C3%A9;a%5Cb", "é;a\\b")]
    public async Task Path_is_decoded_once_and_its_location_names_the_same_znode(string sent, string name)
    {
        var (api, root, client) = await BeginAsync();
        var created = (await api.PutAsync($"znodes{root}/{sent}?parents=true", "x")).Expect(201);
        Assert.Equal("x", (await client.GetDataAsync($"{root}/{name}")).Text);
        Assert.Equal($"{root}/{name}", (await api.GetAsync(created.Header("Location")!)).Expect(200)["path"]);
        foreach (string url in (string[])["children", "acl", "size", "locks", "/tree", "/download"])
            (await api.GetAsync($"{url}{root}/{sent}")).Expect(200);
        (await api.GetAsync((await api.GetAsync($"/edit{root}/{sent}")).Expect(303).Header("Location")!)).Expect(200);
        Assert.Equal($"{root}/{name}", (string?)(await api.GetAsync($"history{root}/{sent}")).Json["changes"]![0]!["path"]);
        (await api.SendAsync("DELETE", $"znodes{root}/{sent}")).Expect(200);
        Assert.Null(await client.ExistsAsync($"{root}/{name}"));
    }

    [Theory]
    [InlineData("app/")]
    [InlineData("app%2F")]
    [InlineData("app//")]
    [InlineData("app/.")]
    [InlineData("app/%2e")]
    [InlineData("app/db/..")]
    [InlineData("app/db/%2E%2e")]
    [InlineData("app/db%2F..")]
    [InlineData("other/../app")]
    [InlineData("%2Fapp")]
    [InlineData("new/%FF")]
    [InlineData("new/%F0%9F%98%80")]
    [InlineData("new/%EE%80%80")]
    public async Task Invalid_path_is_rejected_and_changes_nothing(string sent)
    {
        var (api, root, client) = await BeginAsync();
        await client.CreateAsync($"{root}/app", "");
        foreach (string method in (string[])["GET", "PUT", "POST", "DELETE"])
        {
            var reply = await api.SendAsync(method, $"znodes{root}/{sent}?recursive=true&parents=true");
            Assert.Contains("is not a path", reply.Expect(400)["detail"]);
        }
        foreach (string action in (string[])["create", "edit", "copy", "rename", "delete", "restore"])
            Assert.Contains("is not a path", (await api.SendAsync("POST", $"/{action}{root}/{sent}", Form())).Expect(400).Text);
        (await api.GetAsync($"/download{root}/{sent}")).Expect(400);
        Assert.Equal(1, await client.CountDescendantsAsync(root));
        Assert.Equal(0, (await client.GetDataAsync($"{root}/app")).Version);
    }

    [Theory]
    [InlineData("GET", "/Tree/zookeeper", 404, null)]
    [InlineData("GET", "/treetop", 404, null)]
    [InlineData("GET", "/sessions/", 404, null)]
    [InlineData("POST", "/Sessions", 404, null)]
    [InlineData("GET", "/api/V1/cluster", 404, null)]
    [InlineData("GET", "/tree%2Fzookeeper", 200, null)]
    [InlineData("GET", "/tree//zookeeper", 400, null)]
    [InlineData("HEAD", "/tree", 200, null)]
    [InlineData("GET", "/logout", 405, "POST")]
    [InlineData("PATCH", "/api/v1/znodes/zookeeper", 405, "GET, PUT, POST, DELETE")]
    public async Task Route_needs_its_exact_spelling_and_method(string method, string url, int status, string? allowed)
    {
        var (api, _, _) = await BeginAsync();
        using var response = await api.OpenAsync(method, url, null);
        Assert.Equal((status, allowed ?? ""), ((int)response.StatusCode, string.Join(", ", response.Content.Headers.Allow)));
    }

    [Fact]
    public async Task Listing_ignores_a_final_slash_but_rejects_dot_segments()
    {
        var (api, root, _) = await BeginAsync();
        foreach (string url in (string[])["children", "acl", "history", "locks", "size", "/tree", "/history", "/locks", "/size"])
        {
            (await api.GetAsync($"{url}{root}/")).Expect(200);
            (await api.GetAsync($"{url}{root}/a/..")).Expect(400);
        }
        using var events = await api.OpenAsync("GET", $"events{root}/a/..", null);
        Assert.Equal(HttpStatusCode.BadRequest, events.StatusCode);
    }

    [Theory]
    [InlineData("queue/", "queue/0000000000")]
    [InlineData("queue%2F", "queue/0000000000")]
    [InlineData("queue/.", "queue/.0000000000")]
    [InlineData("queue", "queue0000000000")]
    public async Task Sequential_create_appends_the_number_to_the_path_as_sent(string sent, string name)
    {
        var (api, root, client) = await BeginAsync();
        var created = (await api.SendAsync("POST", $"znodes{root}/{sent}?sequential=true&parents=true")).Expect(201);
        Assert.Equal($"/api/v1/znodes{root}/{name}", created.Header("Location"));
        Assert.NotNull(await client.ExistsAsync($"{root}/{name}"));
        (await api.SendAsync("DELETE", $"znodes{root}/queue/?sequential=true&recursive=true")).Expect(400);
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Sequential_create_stays_inside_the_chroot()
    {
        var console = await servers.GetAsync();
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/chroot", "");
        await using var tool = new ToolProcess(["--servers", $"{console.Server.HostAndPort}{root}/chroot", "--timeout", "60"]);
        using var api = new ApiClient(await tool.ReadUrlAsync(), "operator", await tool.ReadPasswordAsync());
        Assert.Contains("chroot", (await api.SendAsync("POST", "znodes/?sequential=true")).Expect(400)["detail"]);
        Assert.Equal(1, await console.Client.CountDescendantsAsync(root));
        Assert.Equal("/a0000000000", (await api.SendAsync("POST", "znodes/a?sequential=true")).Expect(201)["path"]);
    }

    [Fact]
    public async Task Target_with_scheme_and_host_names_the_same_znode()
    {
        var (api, root, _) = await BeginAsync();
        api.Handler.UseProxy = true;
        api.Handler.Proxy = new WebProxy((await servers.GetAsync()).Url);
        Assert.Equal($"{root}/a/b", (await api.PutAsync($"znodes{root}/a/b?parents=true", "x")).Expect(201)["path"]);
    }

    [Fact]
    public async Task Go_to_rejects_a_path_that_the_browser_would_change()
    {
        var (api, _, _) = await BeginAsync();
        Assert.Equal("/tree/a/b%252F", (await api.GetAsync("/open?path=a/b%252F/")).Expect(303).Header("Location"));
        (await api.GetAsync("/open?path=/a/b/..")).Expect(400);
    }

    [Theory]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("a%252Fb", "a%252Fb")]
    public async Task Login_returns_to_the_requested_znode(string sent, string url)
    {
        using var api = new ApiClient((await servers.GetAsync()).Url) { SendsPathsAsIs = true };
        Assert.Contains($"name=\"return\" value=\"/edit/{url}\"", (await api.GetAsync($"/edit/{sent}")).Expect(401).Text);
    }

    [Theory]
    [InlineData("create", "name", "..")]
    [InlineData("create", "name", "a/")]
    [InlineData("create", "name", "new/😀")]
    [InlineData("delete", "child", "..")]
    [InlineData("delete", "child", "")]
    [InlineData("copy", "target", "/a/../b")]
    [InlineData("rename", "target", "/a/")]
    public async Task Form_rejects_an_invalid_name(string action, string field, string value)
    {
        var (api, root, _) = await BeginAsync();
        var reply = await api.SendAsync("POST", $"/{action}{root}", Form((field, value), ("format", "text")));
        Assert.Matches("is not a path|Only children", reply.Expect(400).Text);
    }

    private async Task<(ApiClient Api, string Root, CoordinationClient Client)> BeginAsync()
    {
        var console = await servers.GetAsync();
        return (new ApiClient(console.Url, "editor") { SendsPathsAsIs = true }, await console.CreateRootAsync(), console.Client);
    }
}
