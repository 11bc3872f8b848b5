using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <param name="IsEarly">Whether the writer has sent it before its commit.</param>
internal readonly record struct ReceivedRow(LogRow Row, bool IsEarly);

/// <summary>The rows that polls have received, and that the silo has not taken. Replies can overtake each other, so it restores
/// their order.</summary>
/// <param name="maxBytes">A silo that takes no rows loses them at this size, and reads them from the database.</param>
internal sealed class ReceivedRows(long maxBytes)
{
    private readonly Lock _lock = new();
    private readonly PriorityQueue<ReceivedRow, long> _rows = new();
    private long _bytes;

    public void Add(LogRow row, bool isEarly)
    {
        lock (_lock)
        {
            if (_bytes >= maxBytes)
            {
                _rows.Clear();
                _bytes = 0;
            }
            _rows.Enqueue(new ReceivedRow(row, isEarly), row.Position);
            _bytes += row.Body.Length;
        }
    }

    /// <summary>Takes the row after a position, and drops earlier ones. The caller checks it against the chain.</summary>
    public ReceivedRow? TakeAfter(long position)
    {
        lock (_lock)
        {
            while (_rows.TryPeek(out var received, out long found) && found <= position + 1)
            {
                _rows.Dequeue();
                _bytes -= received.Row.Body.Length;
                if (found > position)
                    return received;
            }
            return null;
        }
    }
}
