using static Coordination.WebConsole.Tests.Support.ApiClient;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>Conditions on a znode that was deleted and created again, and so has the same version as before.</summary>
[Collection(SharedServers.Name)]
public sealed class ConditionTests(SharedServers servers)
{
    [Fact]
    public async Task Get_responds_with_304_only_to_the_czxid_with_the_version()
    {
        var (api, url, old, now) = await RecreateAsync(ServerKind.Silo);
        Assert.Equal((TagOf(old), TagOf(now)), (old.Header("ETag"), now.Header("ETag")));
        foreach (string tag in (string[])["\"0\"", "W/\"0\"", TagOf(old), TagOf(now, "1"), TagOf(now, "*"), "x"])
            Assert.Equal("new", (await api.GetAsync(url, $"If-None-Match: {tag}")).Expect(200)["data"]);
        foreach (string tag in (string[])[TagOf(now), $"{TagOf(old)}, {TagOf(now)}", "*"])
            Assert.Equal(TagOf(now), (await api.GetAsync(url, $"If-None-Match: {tag}")).Expect(304).Header("ETag"));
    }

    [Fact]
    public Task Silo_changes_only_the_znode_with_the_czxid() => CheckChangesAsync(ServerKind.Silo);

    [Fact]
    [Trait("Length", "long")]
    public Task ZooKeeper_changes_only_the_znode_with_the_czxid() => CheckChangesAsync(ServerKind.ZooKeeper);

    [Fact]
    public async Task Response_sent_back_does_not_overwrite_a_recreated_znode()
    {
        var (api, url, old, now) = await RecreateAsync(ServerKind.Silo);
        (await api.SendAsync("PUT", url, Json(old.Text))).Expect(412);
        (await api.SendAsync("PUT", url, Json(now.Text))).Expect(200);
    }

    [Fact]
    public async Task Stat_in_the_body_counts_only_with_its_path_and_version()
    {
        var (api, url, old, _) = await RecreateAsync(ServerKind.Silo);
        (await api.PutAsync($"{url}-copy", "")).Expect(201);
        (await api.SendAsync("PUT", $"{url}-copy", Json(old.Text))).Expect(200);
        (await api.SendAsync("PUT", url, Json(old.Text), "If-Match: \"0\"")).Expect(200);
        var withoutVersion = old.Json.AsObject();
        withoutVersion.Remove("version");
        (await api.SendAsync("PUT", url, Json(withoutVersion.ToJsonString()))).Expect(200);
    }

    [Fact]
    public async Task Invalid_condition_is_rejected()
    {
        var (api, url, _, _) = await RecreateAsync(ServerKind.Silo);
        foreach (string tag in (string[])["\":0\"", "\"0x1:\"", "\"x:0\"", "\"0x1:0:0\"", "\"0\", \"1\""])
        {
            Assert.Contains("If-Match", (await api.PutAsync(url, "x", $"If-Match: {tag}")).Expect(400)["detail"]);
            (await api.SendAsync("DELETE", url, null, $"If-Match: {tag}")).Expect(400);
        }
        Assert.Contains("czxid", (await api.SendAsync("PUT", url, Json("""{"data":"x","czxid":""}"""))).Expect(400)["detail"]);
        Assert.Equal("new", (await api.GetAsync(url))["data"]);
    }

    private static string CzxidOf(Reply znode) => (string)znode.Json["stat"]!["czxid"]!;

    private static string TagOf(Reply znode, string version = "0") => $"\"{CzxidOf(znode)}:{version}\"";

    private async Task<(ApiClient Api, string Url, Reply Old, Reply Now)> RecreateAsync(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        var api = console.Api("editor");
        string url = $"znodes{await console.CreateRootAsync()}/leader";
        var old = (await api.PutAsync(url, "old")).Expect(201);
        (await api.SendAsync("DELETE", url)).Expect(200);
        return (api, url, old, (await api.PutAsync(url, "new")).Expect(201));
    }

    private async Task CheckChangesAsync(ServerKind kind)
    {
        var (api, url, old, now) = await RecreateAsync(kind);
        foreach (string tag in (string[])[old.Header("ETag")!, TagOf(old, "*"), TagOf(now, "1")])
        {
            Assert.Equal("BadVersion", (await api.PutAsync(url, "x", $"If-Match: {tag}")).Expect(412)["code"]);
            (await api.SendAsync("DELETE", url, null, $"If-Match: {tag}")).Expect(412);
            (await api.SendAsync("DELETE", $"{url}?recursive=true", null, $"If-Match: {tag}")).Expect(412);
        }
        Assert.Contains(CzxidOf(old), (await api.SendAsync("PUT", url, BodyFor(old))).Expect(412)["detail"]);
        (await api.SendAsync("PUT", url, BodyFor(old), "If-Match: \"0\"")).Expect(412);
        Assert.Equal("new", (await api.GetAsync(url))["data"]);

        Assert.Equal("1", (await api.PutAsync(url, "x", $"If-Match: {TagOf(now)}")).Expect(200)["version"]);
        Assert.Equal("2", (await api.SendAsync("PUT", url, BodyFor(now))).Expect(200)["version"]);
        (await api.SendAsync("DELETE", url, null, $"If-Match: {TagOf(now, "2")}")).Expect(200);
        (await api.SendAsync("PUT", url, BodyFor(now))).Expect(404);

        var third = (await api.PutAsync(url, "third")).Expect(201);
        (await api.PutAsync($"{url}/child", "")).Expect(201);
        (await api.SendAsync("DELETE", $"{url}?recursive=true", null, $"If-Match: {TagOf(third, "*")}")).Expect(200);
        (await api.GetAsync(url)).Expect(404);

        static StringContent BodyFor(Reply znode) => Json($$"""{"data":"x","czxid":"{{CzxidOf(znode)}}"}""");
    }
}
