using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;

namespace Coordination.Inspection.Formats;

/// <summary>The content of data in a known format, for people to read. It is not suitable for writing back.</summary>
/// <param name="Format">The names of the formats, the outermost first, such as "queue item, gzip".</param>
/// <param name="Content">What they contain; usually text in UTF-8.</param>
/// <param name="IsTruncated">Whether compressed content is longer than the limit.</param>
internal sealed record DecodedData(string Format, byte[] Content, bool IsTruncated = false)
{
    public const int MaxLength = 1 << 20;

    private const int MaxLayers = 4;

    /// <param name="data">The data of a znode.</param>
    /// <param name="maxLength">The number of bytes after which decompression stops.</param>
    /// <returns>Null if the data has no known format.</returns>
    public static DecodedData? Of(ReadOnlySpan<byte> data, int maxLength = MaxLength)
    {
        var decoded = DecodeLayer(data, maxLength);
        for (int layers = 1; layers < MaxLayers && decoded is { IsTruncated: false }; layers++)
        {
            if (DecodeLayer(decoded.Content, maxLength) is not { } inner)
                break;
            decoded = inner with { Format = $"{decoded.Format}, {inner.Format}" };
        }
        return decoded;
    }

    private static DecodedData? DecodeLayer(ReadOnlySpan<byte> data, int maxLength) => data switch
    {
        [0, 1, 0, 1, .. var items] => QueueItems(items),
        [0x1f, 0x8b, 8, ..] => Gzip(data, maxLength),
        [0xac, 0xed, 0, 5, 0x74, _, _, .. var text] when BinaryPrimitives.ReadUInt16BigEndian(data[5..]) == text.Length =>
            JavaString(text),
        [0xac, 0xed, 0, 5, 0x7c, 0, 0, 0, 0, _, _, _, _, .. var text]
            when BinaryPrimitives.ReadInt32BigEndian(data[9..]) == text.Length => JavaString(text),
        // AtomicCounter and Curator's DistributedAtomicLong. Eight other bytes are more likely a hash or text.
        [0, 0, _, _, _, _, _, _] or [0xff, 0xff, _, _, _, _, _, _] =>
            Text("64-bit integer", FormattableString.Invariant($"{BinaryPrimitives.ReadInt64BigEndian(data)}")),
        _ => SchedulingText.Of(data) is var (format, text) ? Text(format, text) : null,
    };

    private static DecodedData Text(string format, string text) => new(format, Encoding.UTF8.GetBytes(text));

    // The format of Curator's queues and ours: each item has a mark and a length, and another mark ends the list. Curator's
    // putMulti stores several items in one znode.
    private static DecodedData? QueueItems(ReadOnlySpan<byte> rest)
    {
        var content = new ArrayBufferWriter<byte>();
        int count = 0;
        while (rest is [1, _, _, _, _, .. var item])
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
            if (length < 0 || length > item.Length)
                return null;
            if (count++ > 0)
                content.Write("\n"u8);
            content.Write(item[..length]);
            rest = item[length..];
        }
        return rest is [2] && count > 0
            ? new DecodedData(count == 1 ? "queue item" : $"{count} queue items", content.WrittenSpan.ToArray())
            : null;
    }

    private static DecodedData? Gzip(ReadOnlySpan<byte> data, int maxLength)
    {
        const int headerAndTrailer = 18;
        if (data.Length < headerAndTrailer)
            return null;
        using var gzip = new GZipStream(new MemoryStream(data.ToArray()), CompressionMode.Decompress);
        // The stream reports no error for data that ends early, so its length is compared with that in the trailer.
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(data[^4..]);
        byte[] content = new byte[Math.Min(length, (uint)maxLength) + 1];
        try
        {
            int read = gzip.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            if (read <= maxLength)
                return read == length ? new DecodedData("gzip", content[..read]) : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
        // A character of UTF-8 has up to three further bytes, which must stay with it.
        int end = maxLength;
        while (end > Math.Max(0, maxLength - 3) && (content[end] & 0xc0) == 0x80)
            end--;
        return new DecodedData("gzip", content[..end], IsTruncated: true);
    }

    // Java's modified UTF-8 encodes each unit of UTF-16 by itself. No other serialized object is decoded.
    private static DecodedData? JavaString(ReadOnlySpan<byte> rest)
    {
        var text = new StringBuilder(rest.Length);
        while (!rest.IsEmpty)
        {
            var (unit, length) = rest switch
            {
                [< 0x80, ..] => (rest[0], 1),
                [>= 0xc0 and < 0xe0, >= 0x80 and < 0xc0, ..] => (((rest[0] & 0x1f) << 6) | (rest[1] & 0x3f), 2),
                [>= 0xe0 and < 0xf0, >= 0x80 and < 0xc0, >= 0x80 and < 0xc0, ..] =>
                    (((rest[0] & 0xf) << 12) | ((rest[1] & 0x3f) << 6) | (rest[2] & 0x3f), 3),
                _ => (0, 0),
            };
            if (length == 0)
                return null;
            text.Append((char)unit);
            rest = rest[length..];
        }
        return Text("Java string", text.ToString());
    }
}
