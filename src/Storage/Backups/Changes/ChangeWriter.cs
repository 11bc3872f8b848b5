using Coordination.Engine.Log;
using Coordination.Protocol;

namespace Coordination.Storage.Backups.Changes;

/// <summary>Writes rows of the log to a change file, without the passwords of sessions.</summary>
internal static class ChangeWriter
{
    private const int BufferLength = 256 << 10;

    /// <param name="destination">An empty stream that can seek.</param>
    /// <param name="from">The log before the first row.</param>
    /// <param name="rows">At least one row.</param>
    public static ChangeHeader Write(Stream destination, LogTail from, IEnumerable<LogRow> rows)
    {
        using var buffer = new JuteBuffer(2 * BufferLength);
        var flush = new RegularFlush(destination);
        var (to, time, hash) = (from, 0L, 0L);
        buffer.Append(ChangeHeader.Length).Clear();
        foreach (var row in rows)
        {
            int start = buffer.Length;
            to = row.AsTail();
            buffer.WriteInt(row.Body.Length);
            buffer.WriteLong(row.FirstZxid);
            ChangeHeader.Write(buffer, to);
            time = Math.Max(time, CopyBody(row.Body, buffer.Append(row.Body.Length)));
            hash = ChangeHeader.Hash(buffer.WrittenSpan[start..], hash);
            buffer.WriteLong(hash);
            if (buffer.Length < BufferLength)
                continue;
            destination.Write(buffer.WrittenSpan);
            flush.Written(buffer.Length);
            buffer.Clear();
        }
        destination.Write(buffer.WrittenSpan);
        var header = new ChangeHeader(from, to, DateTimeOffset.FromUnixTimeMilliseconds(time), hash);
        destination.Position = 0;
        header.WriteTo(destination);
        return header;
    }

    // Returns the latest time of an entry.
    private static long CopyBody(ReadOnlyMemory<byte> body, Span<byte> copy)
    {
        body.Span.CopyTo(copy);
        long time = 0;
        var entries = new BatchReader(body);
        while (entries.TryRead(out var entry))
        {
            time = Math.Max(time, entry.Header.Time);
            if (entry.Change is not { Kind: EntryKind.OpenSession, Data: { IsEmpty: false } password })
                continue;
            if (!body.Span.Overlaps(password.Span, out int offset))
                throw new InvalidOperationException("the password of a session is not a part of its row");
            copy.Slice(offset, password.Length).Clear();
        }
        return time;
    }
}
