using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.Server.Forwarding;

/// <summary>The options of a silo that apply to the writes of its clients, whichever silo validates them.</summary>
/// <param name="HasRoomToGrow">Whether the silo is below its memory limit.</param>
internal readonly record struct WriteSettings(bool HasRoomToGrow, bool IsTimeToLiveEnabled);

/// <summary>Consecutive requests of a silo for the leader. Without any, it shows that the silo runs.</summary>
/// <param name="Silo">The incarnation of the silo.</param>
/// <param name="FirstNumber">The number of the first request.</param>
/// <param name="Requests">Encoded by <see cref="RequestCodec"/>. An empty one was withdrawn, and only takes its number.</param>
internal sealed record ForwardMessage(Guid Silo, long FirstNumber, WriteSettings Settings, List<ReadOnlyMemory<byte>> Requests)
{
    /// <exception cref="MalformedRecordException">The message is malformed.</exception>
    public static ForwardMessage Decode(byte[] encoded)
    {
        var body = new JuteReader(encoded);
        var message = new ForwardMessage(new Guid(body.Take(16)), body.ReadLong(), new(body.ReadBool(), body.ReadBool()), []);
        while (body.Remaining > 0)
        {
            int length = body.ReadBuffer(out _).Length;
            message.Requests.Add(encoded.AsMemory(body.Position - length, length));
        }
        return message;
    }

    public byte[] Encode()
    {
        using var buffer = new JuteBuffer();
        Silo.TryWriteBytes(buffer.Append(16));
        buffer.WriteLong(FirstNumber);
        buffer.WriteBool(Settings.HasRoomToGrow);
        buffer.WriteBool(Settings.IsTimeToLiveEnabled);
        foreach (var request in Requests)
            buffer.WriteBuffer(request.Span);
        return buffer.WrittenSpan.ToArray();
    }
}
