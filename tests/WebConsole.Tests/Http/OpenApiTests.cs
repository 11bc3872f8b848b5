using System.Text.Json;
using System.Text.Json.Nodes;
using Coordination.Client.Recipes;
using Microsoft.OpenApi;

namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class OpenApiTests(SharedServers servers)
{
    [Fact]
    public async Task Document_is_valid_OpenApi()
    {
        using var api = (await servers.GetAsync()).Api();
        var (document, diagnostic) = OpenApiDocument.Parse((await api.GetAsync("openapi.json")).Expect(200).Text, "json");
        Assert.Empty(diagnostic!.Errors);
        Assert.Equal(4, document!.Paths["/api/v1/znodes/{path}"].Operations!.Count);
    }

    [Fact]
    public async Task Every_operation_responds_as_the_document_describes()
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        using var anonymous = console.Api();
        using var super = console.Api("super");
        await using var victim = await console.ConnectAsync();
        var document = (await api.GetAsync("openapi.json")).Json;
        string root = await console.CreateRootAsync("data");
        await using var held = await new DistributedLock(console.Client, $"{root}/lock", "holder").AcquireAsync();
        await console.Client.SetDataAsync(root, "changed");
        await new DistributedJob(console.Client, $"{root}/job", JobSchedule.Every(TimeSpan.FromDays(1)))
            .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        var operations = document["paths"]!.AsObject()
            .SelectMany(static path => path.Value!.AsObject().Select(method => (path.Key, Method: method.Key, method.Value!)))
            .ToList();
        Assert.True(operations.Count >= 12);
        foreach (var (template, method, operation) in operations)
        {
            string path = method == "get" ? root : $"{root}/{(method == "post" ? "posted" : "put")}";
            if (template.Contains("/job/", StringComparison.Ordinal))
                path = $"{root}/job?action=run";
            string url = template.Replace("/{path}", path, StringComparison.Ordinal);
            bool endsSession = (string?)operation["operationId"] == "endSession";
            if (endsSession)
                url += $"?id={victim.Session}";
            bool needsAdministrator = $"{operation["summary"]}".EndsWith("Only for administrators.", StringComparison.Ordinal);
            using var response = await (needsAdministrator ? super : api).OpenAsync(method, url, null);
            await CheckAsync(response, operation["responses"]![$"{(int)response.StatusCode}"], document);
            if (operation["security"]!.AsArray().Count == 1)
                (await anonymous.SendAsync(method, url)).Expect(401);
            // A parameter that the code ignores would accept any value.
            foreach (var parameter in operation["parameters"]!.AsArray()
                .Where(static one => (string)one!["schema"]!["type"]! != "string"))
            {
                await console.Client.CreateOrSetAsync($"{root}/existing", default);
                string target = method is "put" or "post" ? $"{root}/missing" : $"{root}/existing";
                using var invalid =
                    await api.OpenAsync(method, $"{template.Replace("/{path}", target)}?{parameter!["name"]}=x", null);
                Assert.Equal(400, (int)invalid.StatusCode);
                await CheckAsync(invalid, operation["responses"]!["default"], document);
            }
        }
    }

    [Fact]
    public async Task Manual_lists_every_resource()
    {
        using var api = (await servers.GetAsync()).Api();
        string manual = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "docs", "operate", "console.md"));
        foreach (var (template, _) in (await api.GetAsync("openapi.json")).Json["paths"]!.AsObject())
            Assert.Contains(template["/api/v1".Length..].Replace("{path}", "PATH", StringComparison.Ordinal), manual);
    }

    private static async Task CheckAsync(HttpResponseMessage response, JsonNode? described, JsonNode document)
    {
        string where = $"{response.RequestMessage!.Method} {response.RequestMessage.RequestUri}";
        var schema = described?["content"]![response.Content.Headers.ContentType!.MediaType!]?["schema"];
        Assert.True(schema is not null, $"{where}: {response.StatusCode} with this content type is not described");
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync());
        string line;
        do
            line = (await body.ReadLineAsync().WaitAsync(Wait.Timeout))!.Replace("data: {", "{", StringComparison.Ordinal);
        while (!line.StartsWith('{'));
        Check(JsonNode.Parse(line), schema, document, where);
    }

    private static void Check(JsonNode? value, JsonNode schema, JsonNode document, string where)
    {
        while ((string?)schema["$ref"] is { } reference)
            schema = reference.Split('/').Skip(1).Aggregate(document, static (node, name) => node[name]!);
        string type = value?.GetValueKind() switch
        {
            null => "null",
            JsonValueKind.True or JsonValueKind.False => "boolean",
            JsonValueKind.Number => schema["type"]!.ToJsonString().Contains("integer") && long.TryParse($"{value}", out _)
                ? "integer"
                : "number",
            var kind => $"{kind}".ToLowerInvariant(),
        };
        Assert.True(
            schema["type"]!.ToJsonString().Contains($"\"{type}\""), $"{where} is {type}, but described as {schema["type"]}");
        foreach (var item in value as JsonArray ?? [])
            Check(item, schema["items"]!, document, $"{where}[]");
        if (value is not JsonObject members)
            return;
        Assert.Equal(
            schema["properties"]!.AsObject().Select(static one => one.Key).Order(), members.Select(static one => one.Key).Order());
        foreach (var (name, member) in members)
            Check(member, schema["properties"]![name]!, document, $"{where}.{name}");
    }
}
