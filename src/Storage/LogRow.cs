namespace Coordination.Storage;

/// <summary>A row of the log. It contains one batch of entries.</summary>
/// <param name="Position">The position in the log. Positions are dense and start at 1.</param>
/// <param name="FirstZxid">The first zxid in the batch. It is above the last zxid of the previous row.</param>
/// <param name="LastZxid">The last zxid in the batch.</param>
/// <param name="Body">The encoded batch: 1 to <see cref="MaxBodyLength"/> bytes.</param>
/// <param name="Checksum">The <see cref="LogChecksum"/> of this row and all rows before it.</param>
internal readonly record struct LogRow(
    long Position, long FirstZxid, long LastZxid, ReadOnlyMemory<byte> Body, UInt128 Checksum)
{
    public const int MaxBodyLength = 64 << 20;

    /// <summary>The length at which a writer begins the next row. Readers of the log would allocate rows of 85,000 bytes in the
    /// large object heap, and the last request of a row ends beyond this length.</summary>
    public const int FullBodyLength = 64 << 10;

    /// <summary>Copies bytes into an array that is not cleared first, which saves a pass over a large body.</summary>
    public static byte[] CopyBody(ReadOnlySpan<byte> body)
    {
        byte[] copy = GC.AllocateUninitializedArray<byte>(body.Length);
        body.CopyTo(copy);
        return copy;
    }

    /// <summary>The tail of a log that ends with this row.</summary>
    public LogTail AsTail() => new(Position, LastZxid, Checksum);
}

/// <summary>The end of the log, or of a prefix of it. The default value is the tail of an empty log.</summary>
/// <param name="Position">The position of the last row.</param>
/// <param name="LastZxid">The last zxid.</param>
/// <param name="Checksum">The checksum of the last row, which identifies the whole prefix.</param>
internal readonly record struct LogTail(long Position, long LastZxid, UInt128 Checksum)
{
    /// <summary>Creates the next row. The body must not change afterwards.</summary>
    public LogRow Next(long firstZxid, long lastZxid, ReadOnlyMemory<byte> body) =>
        NextWithDigest(firstZxid, lastZxid, body, LogChecksum.DigestOf(body.Span));

    /// <summary>Whether the checksum of a row continues the chain of this prefix.</summary>
    public bool Precedes(in LogRow row) => Next(row.FirstZxid, row.LastZxid, row.Body).Checksum == row.Checksum;

    /// <summary>Creates the next row from a body and its <see cref="LogChecksum.DigestOf"/>.</summary>
    public LogRow NextWithDigest(long firstZxid, long lastZxid, ReadOnlyMemory<byte> body, byte[]? digest) =>
        new(Position + 1, firstZxid, lastZxid, body,
            LogChecksum.Chain(Checksum, Position + 1, firstZxid, lastZxid, digest is null ? body.Span : digest));
}

/// <summary>Consecutive rows of the log.</summary>
/// <param name="Rows">The rows.</param>
/// <param name="ReachesTail">Whether the log had no further rows when these were read.</param>
internal readonly record struct LogRange(IReadOnlyList<LogRow> Rows, bool ReachesTail)
{
    /// <summary>Reads the rows after a prefix, up to a number of rows.</summary>
    /// <inheritdoc cref="ILogSource.ReadAsync" path="/exception"/>
    public static async ValueTask<LogRange> ReadAsync(ILog log, LogTail after, int maxRows)
    {
        var rows = new List<LogRow>();
        await foreach (var row in log.ReadAsync(after, CancellationToken.None))
        {
            if (rows.Count == maxRows)
                return new LogRange(rows, ReachesTail: false);
            rows.Add(row);
        }
        return new LogRange(rows, ReachesTail: true);
    }
}
