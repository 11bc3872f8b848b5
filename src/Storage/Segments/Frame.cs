using System.IO.Hashing;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Coordination.Storage.Segments;

/// <summary>What one write and one flush add to a segment: a head, and the bodies of its rows.</summary>
/// <remarks>The head has a header, an entry for each row, and optionally a <see cref="LogState"/>. Its hash covers the hashes of
/// the bodies, so the sectors of two attempts at one offset cannot form a frame. The header begins with the marker of its segment,
/// and the marker and the offset seed the hash. So old frames of a recycled file are invalid, and a client cannot put a valid frame
/// into a value.</remarks>
/// <param name="offset">The offset in the segment.</param>
/// <param name="head">The verified head.</param>
internal readonly struct Frame(long offset, ReadOnlyMemory<byte> head)
{
    public const int HeaderLength = 40;
    public const int EntryLength = 44;

    // No sum with a position overflows.
    private const long MaxPosition = 1L << 62;

    // The fields of the header, after the marker.
    private const int HashAt = 8;
    private const int FirstPositionAt = 16;
    private const int BytesBeforeAt = 24;
    private const int RowCountAt = 32;
    private const int StateLengthAt = 36;

    // The fields of an entry, after the first zxid.
    private const int LastZxidAt = 8;
    private const int ChecksumAt = 16;
    private const int BodyHashAt = 32;
    private const int BodyLengthAt = 40;

    public long Offset => offset;

    /// <summary>The position of the first row, or of the next row if the frame has none.</summary>
    public long FirstPosition => ReadInt64LittleEndian(head.Span[FirstPositionAt..]);

    /// <summary>The length of the bodies of all earlier rows, including those that were trimmed.</summary>
    public long BytesBefore => ReadInt64LittleEndian(head.Span[BytesBeforeAt..]);

    public int RowCount => ReadInt32LittleEndian(head.Span[RowCountAt..]);

    /// <summary>Empty if the frame leaves the state unchanged.</summary>
    public ReadOnlySpan<byte> State => head.Span[(HeaderLength + (RowCount * EntryLength))..];

    /// <summary>The length of the frame's bodies.</summary>
    public long BodyBytes { get; } = SumBodies(head.Span);

    public long End => offset + head.Length + BodyBytes;

    /// <summary>Reads the length of a head from its header, which is not verified yet.</summary>
    public static long ReadHeadLength(ReadOnlySpan<byte> header) => HeaderLength
        + ((long)ReadUInt32LittleEndian(header[RowCountAt..]) * EntryLength) + ReadUInt32LittleEndian(header[StateLengthAt..]);

    public static bool IsValid(ReadOnlySpan<byte> head, long marker, long offset) =>
        ReadUInt64LittleEndian(head[HashAt..]) == HashHead(head, marker, offset)
        && ReadInt64LittleEndian(head[FirstPositionAt..]) is > 0 and < MaxPosition && SumBodies(head) >= 0;

    public static void Seal(Span<byte> head, long marker, long offset) =>
        WriteUInt64LittleEndian(head[HashAt..], HashHead(head, marker, offset));

    public static ulong HashBody(ReadOnlySpan<byte> body, long marker) => XxHash3.HashToUInt64(body, marker);

    /// <summary>Fills a head, which has room for exactly these rows and this state.</summary>
    public static void WriteHead(
        Span<byte> head, long marker, FramePlace place, IReadOnlyList<LogRow> rows, ReadOnlySpan<byte> state)
    {
        WriteInt64LittleEndian(head, marker);
        WriteInt64LittleEndian(head[FirstPositionAt..], place.Position);
        WriteInt64LittleEndian(head[BytesBeforeAt..], place.BytesBefore);
        WriteInt32LittleEndian(head[RowCountAt..], rows.Count);
        WriteInt32LittleEndian(head[StateLengthAt..], state.Length);
        for (int i = 0; i < rows.Count; i++)
        {
            var row = rows[i];
            var entry = head[(HeaderLength + (i * EntryLength))..];
            WriteInt64LittleEndian(entry, row.FirstZxid);
            WriteInt64LittleEndian(entry[LastZxidAt..], row.LastZxid);
            WriteUInt128LittleEndian(entry[ChecksumAt..], row.Checksum);
            WriteUInt64LittleEndian(entry[BodyHashAt..], HashBody(row.Body.Span, marker));
            WriteInt32LittleEndian(entry[BodyLengthAt..], row.Body.Length);
        }
        state.CopyTo(head[^state.Length..]);
        Seal(head, marker, place.Offset);
    }

    /// <summary>Reads the entries of all rows.</summary>
    public IEnumerable<RowEntry> ReadEntries()
    {
        var place = new FramePlace(offset + head.Length, FirstPosition, BytesBefore);
        for (int i = 0; i < RowCount; i++)
        {
            var entry = ReadEntry(head.Span[(HeaderLength + (i * EntryLength))..], place);
            yield return entry;
            place = new FramePlace(place.Offset + entry.Length, place.Position + 1, place.BytesBefore + entry.Length);
        }
    }

    private static RowEntry ReadEntry(ReadOnlySpan<byte> entry, FramePlace body) => new(
        new LogTail(body.Position, ReadInt64LittleEndian(entry[LastZxidAt..]), ReadUInt128LittleEndian(entry[ChecksumAt..])),
        ReadInt64LittleEndian(entry), body.BytesBefore, body.Offset, ReadInt32LittleEndian(entry[BodyLengthAt..]),
        ReadUInt64LittleEndian(entry[BodyHashAt..]));

    private static ulong HashHead(ReadOnlySpan<byte> head, long marker, long offset) =>
        XxHash3.HashToUInt64(head[FirstPositionAt..], marker + offset);

    // Returns -1 if a length is impossible.
    private static long SumBodies(ReadOnlySpan<byte> head)
    {
        long bytes = 0;
        for (int i = ReadInt32LittleEndian(head[RowCountAt..]) - 1; i >= 0; i--)
        {
            int length = ReadInt32LittleEndian(head[(HeaderLength + (i * EntryLength) + BodyLengthAt)..]);
            if (length is <= 0 or > LogRow.MaxBodyLength)
                return -1;
            bytes += length;
        }
        return bytes;
    }

    /// <summary>A row without its body, which has <paramref name="Length"/> bytes at <paramref name="Offset"/>.</summary>
    internal readonly record struct RowEntry(LogTail Tail, long FirstZxid, long BytesBefore, long Offset, int Length, ulong Hash);
}

/// <summary>Where a frame begins, or would begin: in its segment, and in the log.</summary>
/// <param name="Offset">The offset in the segment.</param>
/// <param name="Position">The position of the next row.</param>
/// <param name="BytesBefore">The length of the bodies of all earlier rows.</param>
internal readonly record struct FramePlace(long Offset, long Position, long BytesBefore)
{
    public static FramePlace Of(in Frame frame) => new(frame.Offset, frame.FirstPosition, frame.BytesBefore);

    public static FramePlace After(in Frame frame) =>
        new(frame.End, frame.FirstPosition + frame.RowCount, frame.BytesBefore + frame.BodyBytes);
}
