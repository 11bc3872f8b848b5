namespace Coordination.Storage.Reading;

/// <summary>Reads what is left of a damaged log.</summary>
internal static class IntactRows
{
    /// <summary>Reads the rows of a stopped log after a prefix, up to the first one that is damaged or missing.</summary>
    public static IEnumerable<LogRow> ReadIntact(this IStoredLog log, LogTail after, CancellationToken cancellationToken)
    {
        using var rows = log.ReadUnchecked(after).GetEnumerator();
        while (HasIntactRow(rows))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return rows.Current;
        }
    }

    private static bool HasIntactRow(IEnumerator<LogRow> rows)
    {
        try
        {
            return rows.MoveNext();
        }
        catch (LogCorruptException failure) when (DiskDamage.IsCauseOf(failure))
        {
            return false;
        }
    }
}
