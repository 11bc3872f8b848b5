using System.Buffers.Binary;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server.Terms;

/// <summary>The content of a response of the log grain.</summary>
/// <param name="Call">The message that it answers, so that it cannot be passed off as the response to another.</param>
/// <param name="IsAccepted">Whether the grain has taken the requests or the poll. It does not prove that a request is
/// executed.</param>
/// <param name="Rows">Committed rows.</param>
internal sealed record GrainReply(MessageId Call, bool IsAccepted, IReadOnlyList<LogRow> Rows)
{
    /// <exception cref="MalformedRecordException">The content is malformed.</exception>
    public static GrainReply Decode(byte[] content)
    {
        var body = new JuteReader(content);
        var call = new MessageId((MessageKind)body.ReadByte(), new Guid(body.Take(16)), body.ReadLong());
        bool isAccepted = body.ReadBool();
        List<LogRow> rows = [];
        while (body.Remaining > 0)
        {
            (long position, long firstZxid, long lastZxid) = (body.ReadLong(), body.ReadLong(), body.ReadLong());
            var checksum = BinaryPrimitives.ReadUInt128BigEndian(body.Take(LogChecksum.Size));
            int length = body.ReadBuffer(out _).Length;
            rows.Add(new LogRow(position, firstZxid, lastZxid, content.AsMemory(body.Position - length, length), checksum));
        }
        return new GrainReply(call, isAccepted, rows);
    }

    public void Write(JuteBuffer buffer)
    {
        buffer.WriteByte((byte)Call.Kind);
        Call.Sender.TryWriteBytes(buffer.Append(16));
        buffer.WriteLong(Call.Number);
        buffer.WriteBool(IsAccepted);
        foreach (var row in Rows)
        {
            buffer.WriteLong(row.Position);
            buffer.WriteLong(row.FirstZxid);
            buffer.WriteLong(row.LastZxid);
            BinaryPrimitives.WriteUInt128BigEndian(buffer.Append(LogChecksum.Size), row.Checksum);
            buffer.WriteBuffer(row.Body.Span);
        }
    }
}
