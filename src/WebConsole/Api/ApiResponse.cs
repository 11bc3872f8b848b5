using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Coordination.WebConsole.Access;
using Microsoft.AspNetCore.WebUtilities;

namespace Coordination.WebConsole.Api;

/// <summary>Writes the responses of the API.</summary>
internal static class ApiResponse
{
    public const string Json = "application/json";
    public const string Problem = "application/problem+json";

    private static readonly JsonSerializerOptions _options = new(ApiJson.Default.Options) { Converters = { new LongStrings() } };

    public static Task WriteAsync<T>(ConsoleRequest request, T body, JsonTypeInfo<T> type, string contentType = Json)
    {
        // The serializer's own buffer would stay in a pool.
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
            JsonSerializer.Serialize(json, body, _options.GetTypeInfo(type.Type));
        return request.Http.Response.WriteAllAsync(contentType, (byte[])[.. buffer.WrittenSpan, (byte)'\n']);
    }

    /// <summary>Encodes a body while the client receives it. Escapes can make JSON six times as long as its data.</summary>
    public static async Task StreamAsync<T>(ConsoleRequest request, T body, JsonTypeInfo<T> type)
    {
        var response = request.Http.Response;
        response.ContentType = Json;
        await JsonSerializer.SerializeAsync(response.Body, body, _options.GetTypeInfo(type.Type), request.Http.RequestAborted);
        await response.WriteAsync("\n", request.Http.RequestAborted);
    }

    public static Task WriteProblemAsync(ConsoleRequest request, ConsoleException failure)
    {
        var response = request.Http.Response;
        response.StatusCode = failure.Status;
        if (failure.Status == StatusCodes.Status401Unauthorized)
            Logins.Challenge(request.Http);
        var problem = new ProblemBody(
            "about:blank", ReasonPhrases.GetReasonPhrase(failure.Status), failure.Status, failure.Message,
            failure.Code?.ToString());
        return WriteAsync(request, problem, ApiJson.Default.ProblemBody, Problem);
    }

    /// <summary>Writes a string in segments. For a whole one, the writer rents up to 30 times its length, which each thread's pool
    /// then keeps.</summary>
    private sealed class LongStrings : JsonConverter<string>
    {
        private const int SegmentLength = 4096;

        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
        {
            var rest = value.AsSpan();
            for (; rest.Length > SegmentLength; rest = rest[SegmentLength..])
                writer.WriteStringValueSegment(rest[..SegmentLength], isFinalSegment: false);
            writer.WriteStringValueSegment(rest, isFinalSegment: true);
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value);
    }
}
