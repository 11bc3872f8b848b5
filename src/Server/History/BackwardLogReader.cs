using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Reads the rows of the log from a position back to the beginning.</summary>
/// <remarks>The log can only be read forwards, so rows are read in windows. Their number of rows adapts to the size of the
/// rows.</remarks>
internal sealed class BackwardLogReader(ILog log, long position)
{
    public const int MaxWindowBytes = 4 * WindowBytes;

    private const int MaxWindowRows = 4096;
    private const int WindowBytes = 4 << 20;
    private const int MaxTrims = 8;
    // A window that is too large has to be read again, and a few small rows say little about the earlier ones.
    private const int MaxGrowth = 4;

    private readonly Stack<LogRow> _window = new();
    private long _next = position;
    private int _windowRows = 8;

    /// <summary>The cost of the rows that were read, in the unit of <see cref="HistoryLimits.PageCost"/>.</summary>
    public long Cost { get; private set; }

    /// <summary>Whether the next row is in memory.</summary>
    public bool HasWindow => _window.Count > 0;

    /// <summary>Frees the rows in memory. They are read again if they are needed.</summary>
    public void DropWindow()
    {
        _window.Clear();
        _window.TrimExcess();
    }

    /// <summary>Reads the next older row; null at the beginning of the log.</summary>
    /// <exception cref="LogUnavailableException">The log cannot be read now.</exception>
    public async ValueTask<LogRow?> ReadAsync(CancellationToken cancellationToken)
    {
        int trims = 0;
        while (_window.Count == 0)
        {
            long first = await log.ReadFirstPositionAsync(cancellationToken);
            if (_next < first)
                return null;
            if (!await TryFillAsync(Math.Max(first, _next - _windowRows + 1), cancellationToken) && ++trims == MaxTrims)
                throw new LogUnavailableException("cannot read the beginning of the log, which is being trimmed");
        }
        _next--;
        var row = _window.Pop();
        Cost += CostOf(row);
        return row;
    }

    private static int CostOf(in LogRow row) => row.Body.Length + HistoryLimits.RowCost;

    // Returns false if the rows were trimmed meanwhile. Leaves the window empty if they are too large.
    private async ValueTask<bool> TryFillAsync(long first, CancellationToken cancellationToken)
    {
        if (await log.ReadTailAtAsync(first - 1, cancellationToken) is not { } before)
            return false;
        long bytes = 0;
        try
        {
            await foreach (var row in log.ReadAsync(before, cancellationToken))
            {
                _window.Push(row);
                bytes += CostOf(row);
                if (row.Position == _next)
                {
                    int maxRows = Math.Min(MaxWindowRows, MaxGrowth * _windowRows);
                    _windowRows = (int)Math.Clamp((long)WindowBytes * _window.Count / bytes, 1, maxRows);
                    return true;
                }
                if (bytes > MaxWindowBytes)
                {
                    _windowRows = (int)Math.Max(1, (_next - row.Position) / MaxGrowth);
                    _window.Clear();
                    Cost += bytes;
                    return true;
                }
            }
        }
        catch (LogHistoryChangedException)
        {
            // The caller reads the first position again.
        }
        _window.Clear();
        return false;
    }
}
