using System.Buffers.Binary;
using Coordination.Protocol;

namespace Coordination.Storage.Backups.Changes;

/// <summary>Reads a change file, and checks it. Damage causes an <see cref="InvalidBackupException"/>.</summary>
internal static class ChangeReader
{
    private const int BufferLength = 64 << 10;

    public static ChangeHeader ReadHeader(string file)
    {
        using var stream = Open(file, bufferLength: 0);
        return ReadHeader(stream, file);
    }

    public static void Verify(string file, CancellationToken cancellationToken)
    {
        foreach (var _ in ReadRows(file))
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Reads the rows, with the checksums that they had in the log. A body is valid until the next row is read.</summary>
    public static IEnumerable<LogRow> ReadRows(string file)
    {
        using var stream = Open(file, BufferLength);
        using var buffer = new JuteBuffer();
        var header = ReadHeader(stream, file);
        var (tail, hash) = (header.From, 0L);
        while (tail.Position < header.To.Position)
        {
            long start = stream.Position;
            var row = ReadRow(stream, file, buffer, ref hash);
            if (row.Position != tail.Position + 1)
                throw Damaged(file, start, $"has the position {row.Position} instead of {tail.Position + 1}");
            tail = row.AsTail();
            if (tail.Position == header.To.Position && (tail, hash) != (header.To, header.RowsHash))
                throw Damaged(file, start, "does not match the header");
            yield return row;
        }
        if (stream.Position != stream.Length)
            throw new InvalidBackupException($"{file} is damaged: its rows end at byte {stream.Position}, but the file does not");
    }

    private static FileStream Open(string file, int bufferLength) =>
        new(file, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferLength);

    private static ChangeHeader ReadHeader(Stream stream, string file) =>
        ChangeHeader.Parse(Fill(stream, file, stackalloc byte[ChangeHeader.Length]), file);

    private static LogRow ReadRow(Stream stream, string file, JuteBuffer buffer, ref long hash)
    {
        long start = stream.Position;
        buffer.Clear();
        var prefix = new JuteReader(Fill(stream, file, buffer.Append(ChangeHeader.RowPrefixLength)));
        int length = prefix.ReadInt();
        long firstZxid = prefix.ReadLong();
        var tail = ChangeHeader.ReadTail(ref prefix);
        if (length is < 1 or > LogRow.MaxBodyLength)
            throw Damaged(file, start, $"has the length {length}; the limit is {LogRow.MaxBodyLength}");
        Fill(stream, file, buffer.Append(length));
        hash = ChangeHeader.Hash(buffer.WrittenSpan, hash);
        long stored = BinaryPrimitives.ReadInt64BigEndian(Fill(stream, file, stackalloc byte[sizeof(long)]));
        if (hash != stored)
            throw Damaged(file, start, "does not match its checksum");
        return new LogRow(tail.Position, firstZxid, tail.LastZxid, buffer.WrittenMemory[^length..], tail.Checksum);
    }

    private static Span<byte> Fill(Stream stream, string file, Span<byte> bytes)
    {
        int length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return length == bytes.Length
            ? bytes
            : throw new InvalidBackupException($"{file} is incomplete: it ends after {stream.Position} bytes");
    }

    private static InvalidBackupException Damaged(string file, long position, string what) =>
        new($"{file} is damaged: the row at byte {position} {what}");
}
