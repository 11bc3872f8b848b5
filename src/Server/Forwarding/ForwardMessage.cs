using System.Buffers.Binary;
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
    private const int HeaderLength = 16 + sizeof(long) + (2 * sizeof(bool));

    /// <exception cref="MalformedRecordException">The message is malformed.</exception>
    public static ForwardMessage Decode(ReadOnlyMemory<byte> encoded)
    {
        var body = new JuteReader(encoded.Span);
        var message = new ForwardMessage(new Guid(body.Take(16)), body.ReadLong(), new(body.ReadBool(), body.ReadBool()), []);
        while (body.Remaining > 0)
        {
            int length = body.ReadBuffer(out _).Length;
            message.Requests.Add(encoded.Slice(body.Position - length, length));
        }
        return message;
    }

    public byte[] Encode()
    {
        byte[] encoded = GC.AllocateUninitializedArray<byte>(HeaderLength + Requests.Sum(static each => sizeof(int) + each.Length));
        using var header = new JuteBuffer();
        Silo.TryWriteBytes(header.Append(16));
        header.WriteLong(FirstNumber);
        header.WriteBool(Settings.HasRoomToGrow);
        header.WriteBool(Settings.IsTimeToLiveEnabled);
        header.WrittenSpan.CopyTo(encoded);
        var rest = encoded.AsSpan(HeaderLength);
        foreach (var request in Requests)
        {
            BinaryPrimitives.WriteInt32BigEndian(rest, request.Length);
            request.Span.CopyTo(rest[sizeof(int)..]);
            rest = rest[(sizeof(int) + request.Length)..];
        }
        return encoded;
    }
}
