using System.Buffers.Binary;
using Coordination.Storage.Sqlite;

namespace Coordination.Storage.OldFolders;

/// <summary>Detects whether a WAL has lost durable commits, or only a commit that a crash interrupted.</summary>
/// <remarks>SQLite ignores a WAL from the first frame that does not match its checksum. That is correct for an interrupted commit,
/// which is the last one, since each commit is synced before the next begins. If two commits follow, a durable frame is damaged.
/// The offsets are from sqlite.org/fileformat2.html#walformat.</remarks>
internal static class WalRecovery
{
    private const int HeaderSize = 32;
    private const int FrameHeaderSize = 24;
    private const int FrameSize = FrameHeaderSize + SqliteDatabase.PageSize;

    /// <summary>Whether durable commits follow the frames that SQLite recovers. No connection may write during the
    /// call.</summary>
    public static bool HasLostCommits(string databasePath)
    {
        string path = databasePath + "-wal";
        if (!File.Exists(path))
            return false;
        using var wal = new FileStream(
            path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        Span<byte> header = stackalloc byte[HeaderSize];
        if (wal.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false) < HeaderSize)
            return false;

        bool isValid = IsValid(header);
        var salts = header[16..24];
        int commits = 0;
        Span<byte> frame = stackalloc byte[FrameHeaderSize];
        for (long at = HeaderSize + ((long)CountFrames(wal) * FrameSize); at + FrameSize <= wal.Length; at += FrameSize)
        {
            wal.Position = at;
            wal.ReadExactly(frame);
            bool commit = BinaryPrimitives.ReadUInt32BigEndian(frame[4..]) != 0;
            if (commit && (!isValid || frame[8..16].SequenceEqual(salts)))
                commits++;
        }

        // The header fits in a sector and is synced before the first frame, so an interrupted write cannot make it invalid.
        return isValid ? commits > 1 : commits > 0;
    }

    /// <summary>Counts the frames that SQLite recovers, which end with the last valid commit.</summary>
    private static int CountFrames(FileStream wal)
    {
        wal.Position = 0;
        byte[] header = new byte[HeaderSize];
        if (wal.ReadAtLeast(header, HeaderSize, throwOnEndOfStream: false) < HeaderSize || !IsValid(header))
            return 0;
        bool bigEndian = IsBigEndian(header);
        var sum = ChecksumAt(header.AsSpan(24));
        byte[] frame = new byte[FrameSize];
        int recovered = 0;
        for (int read = 1; wal.ReadAtLeast(frame, FrameSize, throwOnEndOfStream: false) == FrameSize; read++)
        {
            sum = Add(Add(sum, frame.AsSpan(0, 8), bigEndian), frame.AsSpan(FrameHeaderSize), bigEndian);
            if (!frame.AsSpan(8, 8).SequenceEqual(header.AsSpan(16, 8)) || sum != ChecksumAt(frame.AsSpan(16)))
                break;
            if (BinaryPrimitives.ReadUInt32BigEndian(frame.AsSpan(4)) != 0)
                recovered = read;
        }
        return recovered;
    }

    private static bool IsValid(ReadOnlySpan<byte> header) =>
        (BinaryPrimitives.ReadUInt32BigEndian(header) & ~1u) == 0x377f0682
        && Add((0, 0), header[..24], IsBigEndian(header)) == ChecksumAt(header[24..]);

    private static bool IsBigEndian(ReadOnlySpan<byte> header) => (BinaryPrimitives.ReadUInt32BigEndian(header) & 1) != 0;

    private static (uint First, uint Second) ChecksumAt(ReadOnlySpan<byte> bytes) =>
        (BinaryPrimitives.ReadUInt32BigEndian(bytes), BinaryPrimitives.ReadUInt32BigEndian(bytes[4..]));

    private static (uint First, uint Second) Add((uint First, uint Second) sum, ReadOnlySpan<byte> bytes, bool bigEndian)
    {
        var (first, second) = sum;
        for (int at = 0; at < bytes.Length; at += 8)
        {
            first += Word(bytes[at..], bigEndian) + second;
            second += Word(bytes[(at + 4)..], bigEndian) + first;
        }
        return (first, second);
    }

    private static uint Word(ReadOnlySpan<byte> bytes, bool bigEndian) =>
        bigEndian ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : BinaryPrimitives.ReadUInt32LittleEndian(bytes);
}
