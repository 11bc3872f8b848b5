namespace Coordination.Storage.Values;

/// <summary>Decides for each append whether a value file saves more time than its flush costs. It is not thread-safe.</summary>
internal sealed class ValueFileChoice(ValueFileOptions options)
{
    // A follower that catches up has large appends even if all writes are small.
    private const int MinBodyLength = 8 << 10;
    private const int MinAppendLength = 128 << 10;
    // Writing this much twice takes longer than the flush of a rotating disk.
    private const int MaxThreshold = 2 << 20;
    // SQLite takes a millisecond longer for this much than a plain file.
    private const int BytesPerMillisecond = 160 << 10;
    private const double MinFlushMilliseconds = (double)MinAppendLength / BytesPerMillisecond;
    private const double MaxFlushGrowth = 1.02;

    // About the shortest recent commit. Longer ones have waited for a processor, or for other writes.
    private double _flushMilliseconds = 2;

    /// <summary>Returns the rows of an append whose bodies belong into a value file.</summary>
    public IReadOnlyList<LogRow> Choose(IReadOnlyList<LogRow> rows)
    {
        if (options.TakesAllRows)
            return rows;
        long bytes = LargeBytesOf(rows);
        // Several rows show that writes are queued. Those that arrive during the second flush then share the next append.
        double threshold = _flushMilliseconds * BytesPerMillisecond / (rows.Count > 1 ? 2 : 1);
        if (!options.IsEnabled || bytes < Math.Clamp(threshold, MinAppendLength, MaxThreshold))
            return [];
        return [.. rows.Where(static row => row.Body.Length >= MinBodyLength)];
    }

    /// <summary>Learns the time of a flush from the transaction of an append.</summary>
    public void Committed(IReadOnlyList<LogRow> rows, bool hasReferences, TimeSpan time)
    {
        // The time of a transaction with large bodies is only an upper bound.
        double growth = hasReferences || LargeBytesOf(rows) == 0 ? MaxFlushGrowth : 1;
        _flushMilliseconds = Math.Clamp(time.TotalMilliseconds, MinFlushMilliseconds, _flushMilliseconds * growth);
    }

    private static long LargeBytesOf(IReadOnlyList<LogRow> rows)
    {
        long bytes = 0;
        for (int i = 0; i < rows.Count; i++)
            bytes += rows[i].Body.Length >= MinBodyLength ? rows[i].Body.Length : 0;
        return bytes;
    }
}
