using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.WebUtilities;

namespace Coordination.WebConsole.Api;

/// <summary>Writes the responses of the API.</summary>
internal static class ApiResponse
{
    public const string Json = "application/json";
    public const string Problem = "application/problem+json";

    public static Task WriteAsync<T>(ConsoleRequest request, T body, JsonTypeInfo<T> type, string contentType = Json) =>
        request.Http.Response.WriteAllAsync(contentType, (byte[])[.. JsonSerializer.SerializeToUtf8Bytes(body, type), (byte)'\n']);

    /// <summary>Encodes a body while the client receives it. Escapes can make JSON six times as long as its data.</summary>
    public static async Task StreamAsync<T>(ConsoleRequest request, T body, JsonTypeInfo<T> type)
    {
        var response = request.Http.Response;
        response.ContentType = Json;
        await JsonSerializer.SerializeAsync(response.Body, body, type, request.Http.RequestAborted);
        await response.WriteAsync("\n", request.Http.RequestAborted);
    }

    public static Task WriteProblemAsync(ConsoleRequest request, ConsoleException failure)
    {
        var response = request.Http.Response;
        response.StatusCode = failure.Status;
        // A browser would ask for a password, and then send it with every request.
        if (failure.Status == StatusCodes.Status401Unauthorized && !request.Http.Request.Headers.ContainsKey("Sec-Fetch-Dest"))
            response.Headers.WWWAuthenticate = "Basic realm=\"Coordination\", charset=\"UTF-8\"";
        var problem = new ProblemBody(
            "about:blank", ReasonPhrases.GetReasonPhrase(failure.Status), failure.Status, failure.Message,
            failure.Code?.ToString());
        return WriteAsync(request, problem, ApiJson.Default.ProblemBody, Problem);
    }
}
