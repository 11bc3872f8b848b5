using System.Buffers.Binary;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The numbers are part of the protocol between silos.</summary>
internal enum ReplyKind : byte
{
    /// <summary>The activation does not write the term of the requests, or the poll is for another silo.</summary>
    Refused = 0,

    /// <summary>The grain has taken the requests, or answers the poll with committed rows. That does not prove that a request is
    /// executed.</summary>
    Accepted = 1,

    /// <summary>The grain answers the poll with the rows of an append that begins now. They are not committed yet, so
    /// a poll must ask for them.</summary>
    Early = 2,
}

/// <summary>The content of a response of the log grain or of the sequencer grain.</summary>
/// <param name="Call">The message that it answers, so that it cannot be passed off as the response to another.</param>
internal sealed record GrainReply(MessageId Call, ReplyKind Kind, IReadOnlyList<LogRow> Rows)
{
    public bool IsAccepted => Kind != ReplyKind.Refused;

    /// <exception cref="MalformedRecordException">The content is malformed.</exception>
    public static GrainReply Decode(ReadOnlyMemory<byte> content)
    {
        var body = new JuteReader(content.Span);
        var call = new MessageId((MessageKind)body.ReadByte(), new Guid(body.Take(16)), body.ReadLong());
        var kind = (ReplyKind)body.ReadByte();
        if (kind > ReplyKind.Early)
            throw new MalformedRecordException($"a reply has the unknown kind {(byte)kind}");
        List<LogRow> rows = [];
        while (body.Remaining > 0)
        {
            (long position, long firstZxid, long lastZxid) = (body.ReadLong(), body.ReadLong(), body.ReadLong());
            var checksum = BinaryPrimitives.ReadUInt128BigEndian(body.Take(LogChecksum.Size));
            int length = body.ReadBuffer(out _).Length;
            rows.Add(new LogRow(position, firstZxid, lastZxid, content.Slice(body.Position - length, length), checksum));
        }
        return new GrainReply(call, kind, rows);
    }

    public byte[] Seal(MessageSealer sealer)
    {
        using var buffer = new JuteBuffer(256 + Rows.Sum(static row => row.Body.Length + 64));
        Write(buffer);
        return sealer.Seal(MessageKind.Reply, buffer.WrittenSpan, out _);
    }

    public void Write(JuteBuffer buffer)
    {
        buffer.WriteByte((byte)Call.Kind);
        Call.Sender.TryWriteBytes(buffer.Append(16));
        buffer.WriteLong(Call.Number);
        buffer.WriteByte((byte)Kind);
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
