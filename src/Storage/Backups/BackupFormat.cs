using Coordination.Storage.Sqlite;

namespace Coordination.Storage.Backups;

/// <summary>The format of backups, which docs/internals/storage-format.md describes.</summary>
internal static class BackupFormat
{
    public const int Version = 1;

    /// <summary>The length of a block's header: kind, length and checksum.</summary>
    public const int BlockHeaderLength = 9;

    /// <summary>The length from which a block is written. Its array is then no large object for the garbage collector.</summary>
    public const int BlockLength = 48 << 10;

    /// <summary>A znode with the longest data that a row of the log can contain fits into a block.</summary>
    public const int MaxBlockLength = LogRow.MaxBodyLength + (1 << 20);

    public static ReadOnlySpan<byte> Magic => "CoBackup"u8;

    /// <summary>Computes the checksum of a block. It includes the number of the block, so that blocks cannot be missing, repeated or
    /// in another order.</summary>
    public static int ChecksumOf(long number, BackupBlockKind kind, ReadOnlySpan<byte> payload) =>
        RowChecksum.Of(number).With((long)kind).With(payload).Value;
}

/// <summary>The kinds of blocks. The numbers are part of the format.</summary>
internal enum BackupBlockKind : byte
{
    Header = 1,
    Znodes = 2,
    Counters = 3,
    End = 4,
    Sessions = 5,
    Omission = 6,
}
