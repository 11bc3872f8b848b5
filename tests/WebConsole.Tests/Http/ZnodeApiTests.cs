using System.Text;
using static Coordination.WebConsole.Tests.Support.ApiClient;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class ZnodeApiTests(SharedServers servers)
{
    [Fact]
    public Task Silo_creates_reads_sets_and_deletes_with_versions() => CheckLifeAsync(ServerKind.Silo);

    [Fact]
    [Trait("Length", "long")]
    public Task ZooKeeper_creates_reads_sets_and_deletes_with_versions() => CheckLifeAsync(ServerKind.ZooKeeper);

    [Fact]
    public async Task Put_creates_a_missing_znode_unless_it_has_a_condition()
    {
        var (api, root, _) = await BeginAsync();
        (await api.PutAsync($"znodes{root}/a", "x", "If-Match: *")).Expect(404);
        (await api.PutAsync($"znodes{root}/a", "x", "If-None-Match: *")).Expect(201);
        (await api.PutAsync($"znodes{root}/a", "y", "If-None-Match: *")).Expect(412);
        Assert.Contains("parent", (await api.PutAsync($"znodes{root}/b/c", "x")).Expect(404)["detail"]);
        (await api.PutAsync($"znodes{root}/b/c?parents=true", "x")).Expect(201);
        Assert.Equal("x", (await api.GetAsync($"znodes{root}/a"))["data"]);
    }

    [Fact]
    public async Task Put_with_another_ACL_than_that_of_the_znode_stores_nothing()
    {
        var (api, root, _) = await BeginAsync();
        (await api.PutAsync($"znodes{root}/open", "public")).Expect(201);
        (await api.PutAsync($"znodes{root}/open?acl=auth::cdrwa", "secret")).Expect(409);
        Assert.Equal("public", (await api.GetAsync($"znodes{root}/open"))["data"]);

        (await api.PutAsync($"znodes{root}/own?acl=auth::cdrwa,world:anyone:r", "first")).Expect(201);
        (await api.PutAsync($"znodes{root}/own?acl=world:anyone:r,auth::cdrwa", "second")).Expect(200);
        (await api.PutAsync($"znodes{root}/own?acl=auth::cdrwa", "secret")).Expect(409);
        Assert.Equal("second", (await api.GetAsync($"znodes{root}/own"))["data"]);
    }

    [Fact]
    public async Task New_znodes_get_the_ACL_of_their_parent_unless_the_request_names_one()
    {
        var (api, root, client) = await BeginAsync();
        Acl[] acl = [new(Permissions.All, new("sasl", "ann")), new(Permissions.Read | Permissions.Create, Identity.Anyone)];
        await client.SetAclAsync(root, acl);
        (await api.PutAsync($"znodes{root}/a", "x")).Expect(201);
        (await api.SendAsync("POST", $"znodes{root}/b/c/?sequential=true&parents=true", new ByteArrayContent([]))).Expect(201);
        (await api.PutAsync($"znodes{root}/d?acl=world:anyone:r", "x")).Expect(201);
        string[] paths = ["a", "b", "b/c", "b/c/0000000000"];
        foreach (string path in paths)
            Assert.Equal(acl, (await client.GetAclAsync($"{root}/{path}")).Entries);
        Assert.Equal([Acl.ReadOnly], (await client.GetAclAsync($"{root}/d")).Entries);
        (await api.PutAsync($"znodes{root}/e?acl=world:anyone", "x")).Expect(400);
        (await api.PutAsync($"znodes{root}/e?acl=", "x")).Expect(400);
        var inBody = await api.SendAsync("PUT", $"znodes{root}/e", Json("""{"data":"x","acl":"auth::cdrwa"}"""));
        Assert.Contains("$.acl", inBody.Expect(400)["detail"]);
        (await api.PutAsync($"znodes{root}/e?acl=unknown:ann:r", "x")).Expect(400);
        Assert.DoesNotContain("hunter2", (await api.PutAsync($"znodes{root}/e?acl=digest:ann:hunter2:r", "x")).Expect(400).Text);
    }

    [Theory]
    [InlineData(Permissions.Create, "does not allow reading")]
    [InlineData(Permissions.Create | Permissions.Read, "password hash")]
    public async Task ACL_that_cannot_be_copied_must_be_named(Permissions ofVisitor, string cause)
    {
        var (api, root, client) = await BeginAsync();
        await client.SetAclAsync(root, [new(ofVisitor, Identity.Anyone), new(Permissions.All, ConsoleUnderTest.DigestOf("other"))]);
        Assert.Matches($"{cause}.*parameter acl", (await api.PutAsync($"znodes{root}/a", "x")).Expect(403)["detail"]);
        (await api.PutAsync($"znodes{root}/a?acl=auth::cdrwa", "x")).Expect(201);
    }

    [Fact]
    public async Task Response_sent_back_has_its_version_as_condition()
    {
        var (api, root, _) = await BeginAsync();
        string read = (await api.GetAsync($"znodes{root}")).Text;
        (await api.SendAsync("PUT", $"znodes{root}", Json(read))).Expect(200);
        (await api.SendAsync("PUT", $"znodes{root}", Json(read))).Expect(412);
    }

    [Fact]
    public async Task Bytes_and_unusual_names_are_unchanged()
    {
        var (api, root, client) = await BeginAsync();
        const string name = "a b%2F?#&+<i>שלום\\";
        var created = await api.SendAsync(
            "POST", $"znodes{root}/{Uri.EscapeDataString(name)}?sequential=true", new ByteArrayContent([0, 0xff, 10]));
        Assert.Equal([0, 0xff, 10], (await client.GetDataAsync($"{root}/{name}0000000000")).Data.ToArray());
        var read = await api.GetAsync(created.Expect(201).Header("Location")!);
        Assert.Equal(("AP8K", "base64"), (read["data"], read["encoding"]));
        byte[] withMark = [.. Encoding.UTF8.Preamble, .. """{"data":"/w==","encoding":"base64"}"""u8];
        var content = new ByteArrayContent(withMark) { Headers = { ContentType = new("application/json") } };
        (await api.SendAsync("PUT", $"znodes{root}", content)).Expect(200);
        Assert.Equal([0xff], (await client.GetDataAsync(root)).Data.ToArray());
    }

    [Theory]
    [InlineData("{", "JSON")]
    [InlineData("null", "JSON")]
    [InlineData("""{"value":"x"}""", "application/octet-stream")]
    [InlineData("""{"data":null}""", "$.data")]
    [InlineData("""{"data":"\ud800"}""", "$.data")]
    [InlineData("""{"data":"x","encoding":"latin1"}""", "encoding")]
    [InlineData("""{"data":"!","encoding":"base64"}""", "base64")]
    public async Task Invalid_body_is_a_problem_and_changes_nothing(string body, string cause)
    {
        var (api, root, client) = await BeginAsync();
        var reply = (await api.SendAsync("PUT", $"znodes{root}", Json(body))).Expect(400);
        Assert.Equal("application/problem+json", reply.Message.Content.Headers.ContentType!.MediaType);
        Assert.Contains(cause, reply["detail"]);
        Assert.Equal(0, (await client.GetDataAsync(root)).Version);
    }

    [Theory]
    [InlineData("GET", "znodes/a//b", 400)]
    [InlineData("GET", "znodes/a%01", 400)]
    [InlineData("POST", "znodes/%F0%9F%98%80", 400)]
    [InlineData("GET", "history/%F0%9F%98%80", 400)]
    [InlineData("GET", "history?before=x", 400)]
    [InlineData("GET", "children?limit=1001", 400)]
    [InlineData("GET", "events?after=yesterday", 400)]
    [InlineData("DELETE", "znodes/zookeeper?recursive=perhaps", 400)]
    [InlineData("DELETE", "znodes/?recursive=true", 400)]
    [InlineData("GET", "size/missing", 404)]
    [InlineData("GET", "nothing", 404)]
    [InlineData("PATCH", "znodes/a", 405)]
    public async Task Invalid_request_is_a_problem(string method, string url, int status)
    {
        using var api = (await servers.GetAsync()).Api("editor");
        Assert.Equal($"{status}", (await api.SendAsync(method, url)).Expect(status)["status"]);
    }

    [Theory]
    [InlineData(1_000_000, 200)]
    [InlineData(1 << 20, 413)]
    [InlineData(20 << 20, 413)]
    public async Task Data_above_the_limit_of_the_server_is_rejected(int length, int status)
    {
        var (api, root, client) = await BeginAsync();
        (await api.PutAsync($"znodes{root}", new string('x', length), "Expect: 100-continue")).Expect(status);
        Assert.Equal(status == 200 ? length : 0, (await client.GetDataAsync(root)).Data.Length);
    }

    [Fact]
    public async Task Children_are_paged_and_searched()
    {
        var (api, root, client) = await BeginAsync();
        foreach (string name in (string[])["c-X", "a-x", "b", "d-x"])
            await client.CreateAsync($"{root}/{name}", "");
        var first = await api.GetAsync($"children{root}?search=x&limit=2");
        var second = await api.GetAsync($"children{root}?search=x&limit=2&after={first["next"]}");
        Assert.Equal(["a-x", "c-X"], first.Json["children"]!.AsArray().Select(static child => (string)child!["name"]!));
        Assert.Equal("d-x", (string)Assert.Single(second.Json["children"]!.AsArray())!["name"]!);
        Assert.Null(second["next"]);
    }

    [Fact]
    public async Task Lists_end_after_a_million_characters_of_names()
    {
        var (api, root, client) = await BeginAsync();
        string[] names = [.. Enumerable.Range(100, 260).Select(static number => $"{number}".PadRight(4000, 'x'))];
        foreach (string name in names)
            await client.CreateAsync($"{root}/{name}", "", CreateOptions.Ephemeral);

        var first = await api.GetAsync($"children{root}?limit=1000");
        var second = await api.GetAsync($"children{root}?limit=1000&after={first["next"]}");
        var session = await api.GetAsync($"/session?id={client.Session}");
        foreach (string name in names)
            await client.DeleteAsync($"{root}/{name}");

        Assert.Equal(names[..250], first.Json["children"]!.AsArray().Select(static child => (string)child!["name"]!));
        Assert.Equal(names[250..], second.Json["children"]!.AsArray().Select(static child => (string)child!["name"]!));
        Assert.Null(second["next"]);
        Assert.Matches("Only the first [0-9]+ are shown", session.Text);
    }

    [Fact]
    public async Task Recursive_delete_above_the_limit_deletes_nothing()
    {
        var (api, root, client) = await BeginAsync();
        var transaction = client.BeginTransaction();
        for (int i = 0; i < 10_000; i++)
            transaction.Create($"{root}/{i}");
        await transaction.CommitAsync();
        Assert.Contains(
            "coordination rm -r", (await api.SendAsync("DELETE", $"znodes{root}?recursive=true")).Expect(413)["detail"]);
        await client.DeleteAsync($"{root}/0");
        (await api.SendAsync("DELETE", $"znodes{root}?recursive=true", null, "If-Match: \"7\"")).Expect(412);
        Assert.Equal(9999, await client.CountDescendantsAsync(root));
        (await api.SendAsync("DELETE", $"znodes{root}?recursive=true")).Expect(200);
        Assert.Null(await client.ExistsAsync(root));
    }

    private async Task<(ApiClient Api, string Root, CoordinationClient Client)> BeginAsync(ServerKind kind = ServerKind.Silo)
    {
        var console = await servers.GetAsync(kind);
        return (console.Api("editor"), await console.CreateRootAsync(), console.Client);
    }

    private async Task CheckLifeAsync(ServerKind kind)
    {
        var (api, root, client) = await BeginAsync(kind);
        string url = $"znodes{root}/db";
        var created = (await api.SendAsync("POST", url, Json("""{"data":"één"}"""))).Expect(201);
        Assert.Equal(("één", "0"), (created["data"], created["version"]));
        Assert.Equal("NodeExists", (await api.SendAsync("POST", url)).Expect(409)["code"]);
        string unchanged = $"If-None-Match: {created.Header("ETag")}";
        (await api.GetAsync(url, unchanged)).Expect(304);

        var set = (await api.PutAsync(url, "two", "If-Match: \"0\"")).Expect(200);
        Assert.Equal(("two", "1"), (set["data"], set["version"]));
        Assert.Equal("BadVersion", (await api.PutAsync(url, "three", "If-Match: \"0\"")).Expect(412)["code"]);
        Assert.Equal("two", (await client.GetDataAsync($"{root}/db")).Text);
        Assert.Equal("two", (await api.GetAsync(url, unchanged)).Expect(200)["data"]);

        (await api.SendAsync("DELETE", $"znodes{root}")).Expect(409);
        (await api.SendAsync("DELETE", url, null, "If-Match: \"0\"")).Expect(412);
        var deleted = (await api.SendAsync("DELETE", url, null, "If-Match: \"1\"")).Expect(200);
        Assert.Equal(("two", "1"), (deleted["data"], deleted["version"]));
        (await api.GetAsync(url)).Expect(404);
    }
}
