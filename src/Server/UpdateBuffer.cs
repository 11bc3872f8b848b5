using Coordination.Engine.ChangeStreams;
using Coordination.Server.Memory;

namespace Coordination.Server;

/// <summary>Keeps applied updates for a reader in this process, until that falls too far behind. Thread-safe.</summary>
internal sealed class UpdateBuffer(MemoryBudget memory) : UpdateSubscriber
{
    private readonly Lock _lock = new();
    private readonly Queue<UpdateBatch> _batches = [];
    private TaskCompletionSource? _changed;
    private bool _hasEnded;

    public long Bytes { get; private set; }

    /// <summary>The first entry that found no room; null for none.</summary>
    public long? FirstMissed { get; private set; }

    public override void Take(UpdateBatch batch, long place)
    {
        lock (_lock)
        {
            long lag = _batches.TryPeek(out var first) ? Bytes - first.Bytes : 0;
            if (_hasEnded || !memory.HasRoomForLag(_batches.Count, lag))
            {
                Miss(batch.Zxid, place);
                return;
            }
            batch.Hold();
            _batches.Enqueue(batch);
            Bytes += batch.Bytes;
            _changed?.TrySetResult();
        }
    }

    public override void Miss(long zxid, long place)
    {
        lock (_lock)
        {
            if (!_hasEnded)
                FirstMissed = zxid;
            _hasEnded = true;
            _changed?.TrySetResult();
        }
    }

    /// <summary>Waits for the next batch, which counts until <see cref="RemoveFirst"/>.</summary>
    /// <returns>Null if the reader has to continue from the log.</returns>
    public async ValueTask<UpdateBatch?> PeekAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            lock (_lock)
            {
                if (_batches.TryPeek(out var first) || _hasEnded)
                    return first;
                _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
            await _changed.Task.WaitAsync(cancellationToken);
        }
    }

    public void RemoveFirst()
    {
        lock (_lock)
        {
            if (!_batches.TryDequeue(out var first))
                return;
            Bytes -= first.Bytes;
            first.Release();
        }
    }

    /// <summary>Releases all updates, and takes no more.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _hasEnded = true;
            FirstMissed = null;
            while (_batches.Count > 0)
                RemoveFirst();
        }
    }
}
