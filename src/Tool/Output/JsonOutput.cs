using System.Buffers;
using System.Text.Json;

namespace Coordination.Tool.Output;

/// <summary>Writes one JSON value to standard output.</summary>
internal sealed class JsonOutput : IDisposable
{
    private const int FlushSize = 64 * 1024;

    private readonly Stream _output = StandardOutput.OpenBytes();

    // The serializer flushes after each record. With a writer on the stream, each would be a system call.
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private bool _isList;

    public JsonOutput(bool isIndented = true) =>
        Writer = new(_buffer, new() { Indented = isIndented, MaxDepth = int.MaxValue, Encoder = HarmlessJsonEncoder.Instance });

    public Utf8JsonWriter Writer { get; }

    public static void Write(JsonRecord record, bool isIndented = true)
    {
        using var output = new JsonOutput(isIndented);
        output.Add(record);
        output.Complete();
    }

    public static void WriteList(IEnumerable<JsonRecord> records)
    {
        using var output = StartList();
        foreach (var record in records)
            output.Add(record);
        output.Complete();
    }

    public static JsonOutput StartList()
    {
        var output = new JsonOutput { _isList = true };
        output.Writer.WriteStartArray();
        return output;
    }

    public void Add(JsonRecord record)
    {
        JsonSerializer.Serialize(Writer, record, record.GetType(), OutputJson.Default);
        FlushIfFull();
    }

    /// <summary>Sends what was written so far, so that long results need no memory.</summary>
    public void FlushIfFull()
    {
        if (_buffer.WrittenCount + Writer.BytesPending >= FlushSize)
            Flush();
    }

    /// <summary>Ends the value. After a failure it stays open, so that no script takes a part for the whole result.</summary>
    public void Complete()
    {
        if (_isList)
            Writer.WriteEndArray();
        Writer.Flush();
        _buffer.Write("\n"u8);
    }

    public void Dispose()
    {
        using (_output)
        using (Writer)
            Flush();
    }

    private void Flush()
    {
        Writer.Flush();
        var bytes = _buffer.WrittenSpan;
        // First, so that Dispose does not repeat a write that has failed.
        _buffer.ResetWrittenCount();
        _output.Write(bytes);
    }
}
