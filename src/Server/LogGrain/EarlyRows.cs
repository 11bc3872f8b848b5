using Coordination.Engine;
using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>The rows that continue the applied ones, and that a silo must not apply yet because they may never be
/// committed.</summary>
/// <param name="maxBytes">Further rows stay in the <see cref="ReceivedRows"/>, which have a limit of their own.</param>
internal sealed class EarlyRows(TermRules rules, long maxBytes)
{
    // Invariant: each row follows the previous one in the chain of checksums, and the first follows _applied.
    private readonly List<LogRow> _rows = [];
    private LogTail _applied;
    private long _bytes;

    public bool IsEmpty => _rows.Count == 0;

    public bool IsFull => _bytes >= maxBytes;

    public long FirstPosition => _applied.Position + 1;

    /// <summary>The row that the next one must follow.</summary>
    public LogTail Last => IsEmpty ? _applied : _rows[^1].AsTail();

    /// <summary>Drops the rows that the silo has read from the database. If it has read others instead, it drops all.</summary>
    public void StartAfter(LogTail applied)
    {
        if (applied == _applied)
            return;
        int index = _rows.FindIndex(row => row.AsTail() == applied);
        RemoveFirst(index < 0 ? _rows.Count : index + 1);
        _applied = applied;
    }

    /// <summary>Keeps a row if it continues the chain.</summary>
    public bool TryAdd(LogRow row)
    {
        Invariant.Check(row.Position == Last.Position + 1, "an early row has another position than the next");
        if (!rules.Follows(row, Last))
            return false;
        _rows.Add(row);
        _bytes += row.Body.Length;
        return true;
    }

    /// <summary>Applies the rows that a committed row confirms.</summary>
    public void ApplyThrough(LogTail committed, Action<LogRow> apply)
    {
        int count = 1 + _rows.FindLastIndex(row => rules.Confirms(committed, row.AsTail()));
        for (int i = 0; i < count; i++)
        {
            apply(_rows[i]);
            _applied = _rows[i].AsTail();
        }
        RemoveFirst(count);
    }

    private void RemoveFirst(int count)
    {
        for (int i = 0; i < count; i++)
            _bytes -= _rows[i].Body.Length;
        _rows.RemoveRange(0, count);
    }
}
