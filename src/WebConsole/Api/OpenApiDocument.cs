using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.WebUtilities;

namespace Coordination.WebConsole.Api;

/// <summary>Generates the OpenAPI document from <see cref="ApiRoutes"/> and the types of the bodies.</summary>
internal static class OpenApiDocument
{
    private static readonly JsonSchemaExporterOptions _schemaOptions = new() { TreatNullObliviousAsNonNullable = true };

    private static readonly ApiParameter _path = new(
        "path", "string", "The path of the znode without its first slash, such as app/db. It is decoded once, so %2F is a slash.");

    public static Task SendAsync(ConsoleRequest request)
    {
        using var body = new MemoryStream();
        using (var writer = new Utf8JsonWriter(body, new JsonWriterOptions { Indented = true }))
            Create(request.Services.Settings.PathPrefix).WriteTo(writer);
        return request.Http.Response.WriteAllAsync(ApiResponse.Json, body.ToArray());
    }

    private static JsonObject Create(PathPrefix prefix)
    {
        var paths = new JsonObject();
        var schemas = new JsonObject();
        foreach (var operation in ApiRoutes.Operations)
            (paths[operation.Route.Template] ??= new JsonObject())[operation.Route.Method.ToLowerInvariant()] =
                Describe(operation, schemas);
        return new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject { ["title"] = "Coordination", ["version"] = "1" },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = prefix.Root }),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["schemas"] = schemas,
                ["securitySchemes"] = new JsonObject { ["basic"] = new JsonObject { ["type"] = "http", ["scheme"] = "basic" } },
            },
        };
    }

    private static JsonObject Describe(ApiOperation operation, JsonObject schemas)
    {
        var responses = new JsonObject();
        foreach (int status in operation.Statuses)
        {
            var response = responses[$"{status}"] = new JsonObject { ["description"] = ReasonPhrases.GetReasonPhrase(status) };
            if (status != StatusCodes.Status304NotModified)
                response["content"] = Content(operation.ContentType, operation.Response, schemas);
        }
        responses["default"] = new JsonObject
        {
            ["description"] = "An error.",
            ["content"] = Content(ApiResponse.Problem, ApiJson.Default.ProblemBody, schemas),
        };
        var login = new JsonObject { ["basic"] = new JsonArray() };
        var description = new JsonObject
        {
            ["operationId"] = operation.Id,
            ["summary"] = operation.Summary,
            ["parameters"] = new JsonArray([.. ParametersOf(operation)]),
            ["responses"] = responses,
            ["security"] = operation.Route.Access == RouteAccess.Change
                ? new JsonArray(login)
                : new JsonArray(login, new JsonObject()),
        };
        if (operation.HasBody)
        {
            var content = Content(ApiResponse.Json, ApiJson.Default.WriteBody, schemas);
            content["application/octet-stream"] = new JsonObject();
            description["requestBody"] = new JsonObject { ["content"] = content };
        }
        return description;
    }

    private static IEnumerable<JsonObject> ParametersOf(ApiOperation operation)
    {
        if (operation.Route.HasPath)
            yield return Parameter(_path, "path");
        foreach (var parameter in operation.AllParameters)
            yield return Parameter(parameter, parameter.IsHeader ? "header" : "query");

        static JsonObject Parameter(ApiParameter parameter, string place) => new()
        {
            ["name"] = parameter.Name,
            ["in"] = place,
            ["required"] = place == "path",
            ["description"] = parameter.Description,
            ["schema"] = new JsonObject { ["type"] = parameter.Type },
        };
    }

    private static JsonObject Content(string contentType, JsonTypeInfo type, JsonObject schemas)
    {
        string name = type.Type.Name.Replace("Body", "", StringComparison.Ordinal);
        string reference = $"#/components/schemas/{name}";
        schemas[name] ??= Rebase(type.GetJsonSchemaAsNode(_schemaOptions), reference);
        return new JsonObject { [contentType] = new JsonObject { ["schema"] = new JsonObject { ["$ref"] = reference } } };
    }

    // The references in an exported schema start at its own root.
    private static JsonNode Rebase(JsonNode schema, string root)
    {
        if (schema is not JsonObject members)
            return schema;
        if (members["$ref"]?.GetValue<string>() is ['#', .. var pointer])
            members["$ref"] = root + pointer;
        foreach (var (_, member) in members)
        {
            if (member is not null)
                Rebase(member, root);
        }
        return schema;
    }
}
