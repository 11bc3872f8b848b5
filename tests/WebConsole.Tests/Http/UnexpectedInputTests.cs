using static Coordination.WebConsole.Tests.Support.ApiClient;

namespace Coordination.WebConsole.Tests.Http;

/// <summary>Changes that ask for something which their operation would ignore.</summary>
[Collection(SharedServers.Name)]
public sealed class UnexpectedInputTests(SharedServers servers)
{
    [Theory]
    [InlineData("DELETE", "?recursive=true&dryRun=true", null, null, "no parameter 'dryRun'. It takes recursive")]
    [InlineData("DELETE", "?version=9", null, null, "If-Match")]
    [InlineData("DELETE", "?recursive=true&recursive=false", null, null, "more than once")]
    [InlineData("DELETE", "?recursive", null, null, "true or false")]
    [InlineData("DELETE", "", """{"version": 9}""", null, "takes no body")]
    [InlineData("DELETE", "", null, "If-None-Match: *", "If-None-Match")]
    [InlineData("DELETE", "", null, "If-Unmodified-Since: Mon, 01 Jan 2001 00:00:00 GMT", "If-Unmodified-Since")]
    [InlineData("PUT", "?version=9", """{"data": "x"}""", null, "no parameter 'version'")]
    [InlineData("PUT", "", """{"data": "x", "workers": 4}""", null, "$.workers")]
    [InlineData("PUT", "", """{"data": "x", "version": 9, "version": 0}""", null, "$.version")]
    [InlineData("PUT", "", "", null, "body is missing")]
    [InlineData("PUT", "?acl=garbage", """{"data": "x"}""", null, "parameter acl")]
    [InlineData("PUT", "", """{"data": "x"}""", "Content-Encoding: gzip", "Content-Encoding")]
    [InlineData("PUT", "/new", """{"data": "x", "version": 9}""", "If-None-Match: *", "only creates")]
    [InlineData("PUT", "/new?ephemeral=true", null, null, "no parameter 'ephemeral'")]
    [InlineData("POST", "/new?ttl=5", null, null, "no parameter 'ttl'")]
    [InlineData("POST", "/new", """{"data": "x", "version": 9}""", null, "only creates")]
    [InlineData("POST", "/new", null, "If-Match: \"9\"", "If-Match")]
    [InlineData("POST", "/new", null, "If-None-Match: \"9\"", "must be *")]
    public async Task Change_of_a_znode_is_rejected(string method, string suffix, string? body, string? header, string cause)
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        string root = await console.CreateRootAsync("kept");
        var before = await console.Client.ExistsAsync(root);

        var reply =
            await api.SendAsync(method, $"znodes{root}{suffix}", body is null ? null : Json(body), header is null ? [] : [header]);

        Assert.Contains(cause, reply.Expect(400)["detail"]);
        Assert.Equal(before, await console.Client.ExistsAsync(root));
    }

    [Fact]
    public async Task Every_change_rejects_an_unknown_parameter_and_an_undocumented_body()
    {
        var console = await servers.GetAsync();
        using var api = console.Api("super");
        string root = await console.CreateRootAsync();
        var changes = (await api.GetAsync("openapi.json")).Json["paths"]!.AsObject()
            .SelectMany(static path => path.Value!.AsObject().Select(method => (path.Key, Method: method.Key, method.Value!)))
            .Where(static operation => operation.Method != "get").ToList();
        Assert.True(changes.Count >= 6);
        foreach (var (template, method, operation) in changes)
        {
            string url = template.Replace("/{path}", root, StringComparison.Ordinal);
            Assert.Contains("no parameter 'unknown'", (await api.SendAsync(method, $"{url}?unknown=1")).Expect(400)["detail"]);
            if (operation["requestBody"] is null)
                Assert.Contains("takes no body", (await api.SendAsync(method, url, Json("{}"))).Expect(400)["detail"]);
        }
    }

    [Fact]
    public async Task Dry_run_without_a_value_ends_no_session()
    {
        var console = await servers.GetAsync();
        await using var victim = await console.ConnectAsync();
        using var api = console.Api("super");
        (await api.SendAsync("DELETE", $"sessions?id={victim.Session}&dryRun")).Expect(400);
        (await api.SendAsync("DELETE", $"sessions?id={victim.Session}&dryrun=true")).Expect(200);
        await victim.SyncAsync();
    }

    [Fact]
    public async Task Copy_of_a_response_and_several_ACL_parameters_are_accepted()
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        string root = await console.CreateRootAsync("copied");
        string read = (await api.GetAsync($"znodes{root}?unknown=1")).Expect(200).Text;

        (await api.SendAsync("POST", $"znodes{root}/a?acl=world:anyone:r&acl=auth::cdrwa", Json(read))).Expect(201);
        (await api.SendAsync("PUT", $"znodes{root}/b", Json(read), "If-None-Match: *")).Expect(201);

        Assert.Equal(2, (await console.Client.GetAclAsync($"{root}/a")).Entries.Count);
        Assert.Equal("copied", (await console.Client.GetDataAsync($"{root}/b")).Text);
    }
}
