using Coordination.Grains.Messages;
using Coordination.Server.Memory;

namespace Coordination.Grains.LogAccess;

/// <summary>Sends rows to an observer in order, each after the observer has processed the previous one.</summary>
/// <remarks>Used in turns of its grain only. A slow observer does not delay others. All feeds share the latest rows, so the limit
/// of one also holds for all together.</remarks>
internal sealed class ObserverFeed(ICommittedRowObserver observer, MemoryBudget memory)
{
    private const int MaxRows = 1024;

    private readonly Queue<CommittedRow> _waiting = new();
    private long _bytes;
    private bool _isSending;
    private Exception? _failure;

    /// <summary>Whether the observer failed or was too slow, and receives no more rows.</summary>
    public bool HasFailed => _failure is not null;

    /// <exception cref="InvalidOperationException">The observer has failed or was too slow.</exception>
    public void Send(CommittedRow row)
    {
        if (_waiting.Count >= MaxRows || _bytes > memory.Shares.ObserverBacklog)
            Fail(new InvalidOperationException($"the observer is too slow: {_waiting.Count} rows with {_bytes >> 10} kB wait"));
        if (_failure is not null)
            throw new InvalidOperationException("the observer no longer receives messages after an earlier failure", _failure);
        _waiting.Enqueue(row);
        _bytes += row.Body.Length;
        memory.Values.Hold(new SharedValue(row.Body, null));
        if (!_isSending)
            _ = SendAllAsync();
    }

    private async Task SendAllAsync()
    {
        _isSending = true;
        try
        {
            while (_waiting.Count > 0)
                await observer.CommittedAsync(Take());
        }
        catch (Exception e)
        {
            Fail(e);
        }
        _isSending = false;
    }

    private CommittedRow Take()
    {
        var row = _waiting.Dequeue();
        _bytes -= row.Body.Length;
        memory.Values.Release(new SharedValue(row.Body, null));
        return row;
    }

    private void Fail(Exception failure)
    {
        _failure ??= failure;
        while (_waiting.Count > 0)
            Take();
    }
}
