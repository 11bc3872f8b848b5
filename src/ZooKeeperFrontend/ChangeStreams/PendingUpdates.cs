using Coordination.Engine.ChangeStreams;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.ChangeStreams;

/// <summary>The updates that a connection has yet to send. It holds only references, which other connections share.</summary>
/// <remarks>Guarded by the outbox's gate.</remarks>
/// <param name="mayRead">Decides which znodes the client may read.</param>
/// <param name="written">Receives the path and the length of each update that is written.</param>
internal sealed class PendingUpdates(Func<ReadOnlySpan<Acl>, bool> mayRead, Action<ReadOnlySpan<byte>, int>? written)
{
    /// <summary>The memory of a reference to a batch.</summary>
    public const int BytesPerBatch = 24;

    private const int KeptCapacity = 64;
    // The work of skipping an update that the client may not read, in bytes of output.
    private const int SkipCost = 64;

    private readonly Queue<(UpdateBatch? Batch, long Place, int Watch, bool IsForCache)> _batches = new();
    // The next update of the first batch, and the last one that the client may read. That is null until it is searched for.
    private int _index;
    private int? _lastReadable;
    // The largest batch since the queue was last empty.
    private long _largest;

    public int Count => _batches.Count;

    /// <summary>The place of the next update among the events; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextPlace => _batches.TryPeek(out var first) ? first.Place : long.MaxValue;

    /// <summary>The memory of the batches. One that several watches send counts for each.</summary>
    public long Bytes { get; private set; }

    /// <summary>How far the client is behind. One large entry does not count: no client can receive it at once.</summary>
    public long Lag => Math.Max(0, Bytes - _largest);

    /// <summary>The memory that no other connection shares.</summary>
    public long OwnBytes => (long)BytesPerBatch * _batches.Capacity;

    /// <param name="batch">Null to report that the watch of a cache has missed updates.</param>
    /// <param name="place">Not lower than that of the previous batch.</param>
    /// <param name="watch">The client's number of the watch.</param>
    /// <param name="isForCache">Whether the updates are sent as <see cref="UpdateBatch.ForCache"/> returns them.</param>
    public void Add(UpdateBatch? batch, long place, int watch, bool isForCache)
    {
        _batches.Enqueue((batch, place, watch, isForCache));
        if (batch is null)
            return;
        batch.Hold();
        Bytes += batch.Bytes;
        _largest = Math.Max(_largest, batch.Bytes);
    }

    /// <summary>Writes the next updates of the first batch.</summary>
    /// <param name="maxBytes">The work after which the caller gets control back.</param>
    /// <param name="deferred">The rest of a large update, whose header is at the end of the buffer.</param>
    /// <returns>The work that was done, in the same unit.</returns>
    public int Write(JuteBuffer buffer, int maxBytes, out DeferredResponse? deferred)
    {
        var (batch, _, watch, isForCache) = _batches.Peek();
        deferred = null;
        int work = SkipCost;
        if (batch is null)
        {
            UpdateFrame.WriteHistoryLost(buffer, watch, after: 0);
            RemoveFirst();
            return work;
        }
        _lastReadable ??= isForCache ? batch.FindLastForCache(mayRead) : batch.FindLast(mayRead);
        while (_index <= _lastReadable)
        {
            var update = isForCache ? batch.ForCache(_index, mayRead) : IfReadable(batch[_index]);
            work += update is null ? SkipCost : Write(buffer, watch, update, out deferred);
            _index++;
            if (work >= maxBytes || deferred is not null)
                break;
        }
        if (_index > _lastReadable)
            RemoveFirst();
        return work;
    }

    public void Discard()
    {
        while (_batches.Count > 0)
            RemoveFirst();
    }

    private ZnodeUpdate? IfReadable(ZnodeUpdate update) => mayRead(update.Acl) ? update : null;

    private int Write(JuteBuffer buffer, int watch, ZnodeUpdate update, out DeferredResponse? deferred)
    {
        deferred = UpdateFrame.Write(buffer, watch, update, isLast: _index == _lastReadable);
        int length = UpdateFrame.LengthOf(update);
        written?.Invoke(update.Path, length);
        return length;
    }

    private void RemoveFirst()
    {
        var batch = _batches.Dequeue().Batch;
        Bytes -= batch?.Bytes ?? 0;
        batch?.Release();
        _index = 0;
        _lastReadable = null;
        if (_batches.Count > 0)
            return;
        _largest = 0;
        if (_batches.Capacity > KeptCapacity)
            _batches.TrimExcess();
    }
}
