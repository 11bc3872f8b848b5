using System.Diagnostics;

namespace Coordination.Storage;

/// <summary>What the appends of all logs have in common.</summary>
internal static class LogAppends
{
    /// <inheritdoc cref="ILog.AppendAsync"/>
    public static ValueTask<bool> AppendAsync(this ILog log, LogRow row, LogTail expected) => log.AppendAsync([row], expected);

    /// <exception cref="ArgumentException">There is no row, or one cannot follow its predecessor.</exception>
    public static void Check(IReadOnlyList<LogRow> rows, LogTail expected)
    {
        if (rows.Count == 0)
            throw new ArgumentException("an append needs a row", nameof(rows));
        if (expected.Position < 0 || (expected.Position == 0 && expected != default))
            throw new ArgumentException("the expected tail is invalid", nameof(expected));
        for (int i = 0; i < rows.Count; i++)
        {
            var row = rows[i];
            if (row.Position != expected.Position + 1)
                throw new ArgumentException($"row {row.Position} cannot follow row {expected.Position}", nameof(rows));
            if (row.Body.Length is 0 or > LogRow.MaxBodyLength)
                throw new ArgumentException($"a body has {row.Body.Length} bytes, not 1 to {LogRow.MaxBodyLength}", nameof(rows));
            if (row.FirstZxid <= expected.LastZxid || row.LastZxid < row.FirstZxid)
                throw new ArgumentException($"the zxids of row {row.Position} do not follow the earlier ones", nameof(rows));
            Debug.Assert(row == expected.Next(row.FirstZxid, row.LastZxid, row.Body), "the checksum is not chained");
            expected = row.AsTail();
        }
    }
}
