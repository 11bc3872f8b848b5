using System.IO.Hashing;

namespace Coordination.Storage.Sqlite;

/// <summary>Recognizes the large rows that this process has recently written, so that reading one needs no checksum.</summary>
/// <remarks>The checkpoint reads every row soon after its append. Only the disk can have changed such a row. A hash that is not
/// cryptographic detects that, and is several times faster.</remarks>
internal sealed class KnownRows
{
    private const int MinBodyLength = 4 << 10;

    // By position. Full rows then cover the 512 MB that the checkpoint can be behind. A slot is read and written atomically.
    private readonly int[] _checksums = new int[8192];

    /// <summary>Adds consecutive rows whose checksums continue the chain of a prefix.</summary>
    public void Add(IReadOnlyList<LogRow> rows, LogTail previous)
    {
        for (int i = 0; i < rows.Count; previous = rows[i++].AsTail())
        {
            if (rows[i].Body.Length >= MinBodyLength)
                SlotOf(rows[i]) = ChecksumOf(rows[i], previous);
        }
    }

    /// <summary>Whether exactly this row was added after this prefix. False says nothing about the row.</summary>
    public bool Contains(in LogRow row, in LogTail previous) =>
        row.Body.Length >= MinBodyLength && SlotOf(row) is not 0 and var known && known == ChecksumOf(row, previous);

    private static int ChecksumOf(in LogRow row, in LogTail previous) => RowChecksum.Of(row.Position)
        .With((long)(previous.Checksum >> 64)).With((long)(ulong)previous.Checksum)
        .With((long)(row.Checksum >> 64)).With((long)(ulong)row.Checksum)
        .With(row.FirstZxid).With(row.LastZxid).With((long)XxHash3.HashToUInt64(row.Body.Span)).Value;

    private ref int SlotOf(in LogRow row) => ref _checksums[row.Position % _checksums.Length];
}
