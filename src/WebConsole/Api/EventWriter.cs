using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Coordination.WebConsole.Api;

/// <summary>Writes server-sent events with the fields of <see cref="EventBody"/>.</summary>
/// <remarks>All streams share the data of a change. So it is encoded a chunk at a time, as the client receives it.</remarks>
internal sealed class EventWriter(ConsoleRequest request)
{
    private const int ChunkLength = 6 << 10;

    private readonly ArrayBufferWriter<byte> _chunk = new();

    public Task WriteKeepAliveAsync() => EndAsync(":\n\n");

    public Task WriteReadyAsync(long zxid) => WriteAsync("ready", new ZnodeChange(default, request.Path, zxid), hasId: true);

    public Task WriteAsync(ZnodeChange change, bool hasId) => WriteAsync(EventStream.NameOf(change.Kind), change, hasId);

    private async Task WriteAsync(string name, ZnodeChange change, bool hasId)
    {
        string? zxid = change.Zxid < 0 ? null : Ids.Format(change.Zxid);
        Encoding.UTF8.GetBytes(hasId ? $"event: {name}\nid: {zxid}\ndata: " : $"event: {name}\ndata: ", _chunk);
        using var json = new Utf8JsonWriter(_chunk);
        json.WriteStartObject();
        await WriteLongAsync(json, "path", Encoding.UTF8.GetBytes(change.Path), isText: true);
        json.WriteString("zxid", zxid);
        if (change.Time is { } time)
            json.WriteString("time", time);
        else
            json.WriteNull("time");
        await WriteDataAsync(json, change);
        if (change.Stat is { } stat)
            json.WriteNumber("version", stat.Version);
        else
            json.WriteNull("version");
        json.WriteEndObject();
        json.Flush();
        await EndAsync("\n\n");
    }

    private async Task WriteDataAsync(Utf8JsonWriter json, ZnodeChange change)
    {
        if (!change.IsDataKnown || change.Kind == ZnodeChangeKind.Deleted)
        {
            json.WriteNull("data");
            json.WriteNull("encoding");
            return;
        }
        var data = change.Data.GetValueOrDefault();
        bool isText = Utf8.IsValid(data.Span);
        await WriteLongAsync(json, "data", data, isText);
        json.WriteString("encoding", isText ? EncodedData.Text : EncodedData.Base64);
    }

    private async Task WriteLongAsync(Utf8JsonWriter json, string name, ReadOnlyMemory<byte> rest, bool isText)
    {
        json.WritePropertyName(name);
        while (true)
        {
            var part = rest[..Math.Min(ChunkLength, rest.Length)];
            rest = rest[part.Length..];
            if (isText)
                json.WriteStringValueSegment(part.Span, isFinalSegment: rest.IsEmpty);
            else
                json.WriteBase64StringSegment(part.Span, isFinalSegment: rest.IsEmpty);
            if (rest.IsEmpty)
                return;
            json.Flush();
            await SendAsync();
        }
    }

    private Task EndAsync(string text)
    {
        Encoding.UTF8.GetBytes(text, _chunk);
        return SendAsync();
    }

    private async Task SendAsync()
    {
        await request.Http.Response.SendAsync(_chunk.WrittenMemory, request.Token);
        _chunk.ResetWrittenCount();
        // A silo completes writes on the thread that polls the sockets, and a fast client never makes the stream wait.
        await Task.Yield();
    }
}
