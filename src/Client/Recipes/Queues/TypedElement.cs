using System.Buffers;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>The data of a typed element: a JSON object with <c>value</c>, and with the <c>traceparent</c> and <c>tracestate</c> of
/// W3C Trace Context if the producer had an activity. Readers ignore other properties.</summary>
internal static class TypedElement
{
    private const string Value = "value";
    private const string TraceParent = "traceparent";
    private const string TraceState = "tracestate";

    internal static ReadOnlyMemory<byte> Encode<T>(T element, JsonTypeInfo<T> type)
    {
        if (element is null)
            throw new ArgumentNullException(nameof(element));
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        writer.WritePropertyName(Value);
        writer.WriteRawValue(JsonSerializer.SerializeToUtf8Bytes(element, type), skipInputValidation: true);
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity)
        {
            writer.WriteString(TraceParent, activity.Id);
            if (activity.TraceStateString is { } state)
                writer.WriteString(TraceState, state);
        }
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenMemory;
    }

    /// <exception cref="InvalidDataException">The data is not an element of this type.</exception>
    internal static (T Value, ActivityContext Parent) Decode<T>(ReadOnlySpan<byte> data, JsonTypeInfo<T> type)
    {
        try
        {
            var (range, parent) = Split(data);
            return (JsonSerializer.Deserialize(data[range], type) ?? throw new JsonException("its value is null"), parent);
        }
        catch (Exception exception)
        {
            // Constructors and converters throw exceptions of any type.
            throw new InvalidDataException($"the element cannot be read as {typeof(T).Name}", exception);
        }
    }

    private static (Range Value, ActivityContext Parent) Split(ReadOnlySpan<byte> data)
    {
        // The options of the type limit the depth of the value.
        var reader = new Utf8JsonReader(data, new JsonReaderOptions { MaxDepth = int.MaxValue });
        Range? value = null;
        string? parent = null;
        string? state = null;
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string name = reader.GetString()!;
            reader.Read();
            int start = (int)reader.TokenStartIndex;
            reader.Skip();
            if (name == Value)
                value = start..(int)reader.BytesConsumed;
            else if (name == TraceParent && reader.TokenType == JsonTokenType.String)
                parent = reader.GetString();
            else if (name == TraceState && reader.TokenType == JsonTokenType.String)
                state = reader.GetString();
        }
        if (value is null || reader.Read())
            throw new JsonException($"it is not a JSON object with the property '{Value}'");
        return (value.Value, ActivityContext.TryParse(parent, state, isRemote: true, out var context) ? context : default);
    }
}
