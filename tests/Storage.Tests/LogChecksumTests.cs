namespace Coordination.Storage.Tests;

public class LogChecksumTests
{
    [Fact]
    public void Checksum_matches_existing_logs()
    {
        // Computed with sha256sum over the 16+8+8+8 bytes and the body. With another value, existing logs would be unreadable.
        Assert.Equal(
            UInt128.Parse("c68ecbce920c349cddc7b81a1ea9a71d", System.Globalization.NumberStyles.HexNumber),
            LogChecksum.Compute(1, 2, 3, 4, "body"u8));
    }

    // The lengths end at and after BLAKE3's chunks, and need each width of its vectors. The result is from b3sum and SHA-256.
    [Fact]
    public void Checksums_with_digests_match_the_reference_implementation()
    {
        byte[] bytes = [.. Enumerable.Range(7, 1_100_000).Select(static number => (byte)(number % 251))];
        LogTail tail = default;
        for (int length = 1; length <= bytes.Length; length += length % 1024 == 0 ? 1 : 1023 + (length / 50_000 * 10_240))
            tail = tail.Next(tail.Position + 1, tail.Position + 1, bytes.AsMemory(0, length)).AsTail();
        Assert.Equal("af7876f0a3fa12838490f36066346f24", $"{tail.Checksum:x32}");
    }

    [Fact]
    public void Checksum_depends_on_every_field()
    {
        var checksums = new HashSet<UInt128>
        {
            LogChecksum.Compute(0, 1, 1, 1, "a"u8),
            LogChecksum.Compute(1, 1, 1, 1, "a"u8),
            LogChecksum.Compute(UInt128.One << 127, 1, 1, 1, "a"u8),
            LogChecksum.Compute(0, 2, 1, 1, "a"u8),
            LogChecksum.Compute(0, 1, 2, 1, "a"u8),
            LogChecksum.Compute(0, 1, 1, 2, "a"u8),
            LogChecksum.Compute(0, 1, 1, 1, "b"u8),
            LogChecksum.Compute(0, 1, 1, 1, "a\0"u8),
            LogChecksum.Compute(0, 1, 1, 1, ""u8),
        };
        Assert.Equal(9, checksums.Count);
    }

    [Fact]
    public void Next_row_is_chained_to_the_tail()
    {
        var first = default(LogTail).Next(1, 2, "first"u8.ToArray());
        Assert.Equal(new LogTail(1, 2, LogChecksum.Compute(0, 1, 1, 2, "first"u8)), first.AsTail());
        var second = first.AsTail().Next(3, 3, "second"u8.ToArray());
        Assert.Equal(LogChecksum.Compute(first.Checksum, 2, 3, 3, "second"u8), second.Checksum);
    }
}
