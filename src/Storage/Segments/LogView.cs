using Coordination.Engine;
using Coordination.Storage.Folders;
using Coordination.Storage.Reading;

namespace Coordination.Storage.Segments;

/// <summary>The flushed rows of a log at one moment. It is immutable, so readers take no lock.</summary>
/// <remarks>A frame never changes until a trim releases its segment. A reader that meets a released segment sees damage, so the
/// owner of the view first checks whether the row was trimmed meanwhile.</remarks>
/// <param name="Path">The folder of the segments, for messages.</param>
/// <param name="Segments">The segments in the order of their numbers.</param>
/// <param name="Trimmed">The row before the first one.</param>
/// <param name="Tail">The last row.</param>
/// <param name="End">The offset after the last frame of the last segment.</param>
/// <param name="Bytes">The length of all bodies, including those that were trimmed.</param>
internal sealed record LogView(string Path, Segment[] Segments, LogTail Trimmed, LogTail Tail, long End, long Bytes)
{
    public Segment Last => Segments[^1];

    /// <summary>Finds the index of the segment that has a row.</summary>
    public int IndexOf(long position) => Math.Max(0, Array.FindLastIndex(Segments, each => each.Start.Position <= position));

    /// <summary>Reads the tail of the prefix that ends at a position; null if it was trimmed, or is after the last row.</summary>
    /// <exception cref="LogCorruptException">The row is damaged.</exception>
    public LogTail? FindTail(long position)
    {
        if (position == Trimmed.Position)
            return Trimmed;
        if (position < Trimmed.Position || position > Tail.Position)
            return null;
        var found = Walk(position).Select(static row => row.Entry.Tail).FirstOrDefault();
        return found.Position == position ? found : throw Missing(position);
    }

    /// <inheritdoc cref="IFolderLog.CheckPrefix"/>
    public void CheckPrefix(LogTail prefix)
    {
        LogErrors.CheckRange(Path, prefix, Trimmed, Tail);
        if (FindTail(prefix.Position)?.Checksum != prefix.Checksum)
            throw LogErrors.OtherRow(Path, prefix.Position);
    }

    /// <summary>Reads the rows after a prefix, which the caller has checked, and verifies the hash of each.</summary>
    /// <param name="after">The prefix.</param>
    /// <param name="through">The last position, if the log reaches it.</param>
    /// <param name="lendsBodies">Whether each body is valid only until the next row is read.</param>
    /// <param name="verifiesChain">Whether each checksum is computed, which takes several times as long as the hash. Otherwise only
    /// that of a segment's first row is, which detects a file from a copy of the folder with another history.</param>
    public IEnumerable<LogRow> Read(LogTail after, long through, bool lendsBodies, bool verifiesChain)
    {
        through = Math.Min(through, Tail.Position);
        if (after.Position >= through)
            yield break;
        foreach (var (reader, entry) in Walk(after.Position + 1))
        {
            if (entry.Tail.Position != after.Position + 1)
                break;
            var body = lendsBodies
                ? Payload.Allocate(entry.Length)
                : new Payload(GC.AllocateUninitializedArray<byte>(entry.Length));
            var row = new LogRow(entry.Tail.Position, entry.FirstZxid, entry.Tail.LastZxid, body.Memory, entry.Tail.Checksum);
            bool needsChain = verifiesChain || row.Position == reader.Segment.Start.Position;
            if (!reader.TryReadBody(entry, body.Writable) || (needsChain && !after.Precedes(row)))
                throw LogErrors.Damaged(reader.Segment.File.Path, row.Position);

            yield return row;
            Payload.Release(ref body);
            after = entry.Tail;
            if (after.Position == through)
                yield break;
        }
        throw Missing(after.Position + 1);
    }

    /// <summary>Adds up the bodies before a position, including those that were trimmed. A damaged row counts as earlier.</summary>
    public long CountBytesBefore(long position) =>
        Walk(position).Select(static row => row.Entry.BytesBefore).FirstOrDefault(defaultValue: Bytes);

    /// <inheritdoc cref="ILog.FindFirstOfLastAsync"/>
    public long FindFirstOfLast(long bytes)
    {
        long skipped = Bytes - bytes;
        var segment = Array.FindLast(Segments, each => each.Start.BytesBefore <= skipped);
        long from = segment?.Seek(frame => frame.BytesBefore > skipped).Position ?? 0;
        return Walk(Math.Max(from, Trimmed.Position + 1)).Where(row => row.Entry.BytesBefore >= skipped)
            .Select(static row => row.Entry.Tail.Position).FirstOrDefault(defaultValue: Math.Max(1, Tail.Position));
    }

    // Returns the rows from a position on, without those of damaged frames.
    private IEnumerable<(FrameReader Reader, Frame.RowEntry Entry)> Walk(long position)
    {
        while (position <= Tail.Position && Segments.Length > 0)
        {
            int index = IndexOf(position);
            long end = Segments.Skip(index + 1).Select(static later => later.Start.Position).Append(Tail.Position + 1).Min();
            using var reader = new FrameReader(Segments[index]);
            long offset = reader.Segment.Seek(frame => frame.Position > position).Offset;
            while (position < end && reader.Find(offset) is { } frame && frame.FirstPosition < end)
            {
                offset = frame.End;
                long next = Math.Min(end, frame.FirstPosition + frame.RowCount);
                if (next <= position)
                    continue;
                foreach (var entry in frame.ReadEntries())
                {
                    if (entry.Tail.Position >= position && entry.Tail.Position < end)
                        yield return (reader, entry);
                }
                position = next;
            }
            position = end;
        }
    }

    private LogCorruptException Missing(long position) =>
        LogErrors.Missing(Segments.Length > 0 ? Segments[IndexOf(position)].File.Path : Path, position);
}
