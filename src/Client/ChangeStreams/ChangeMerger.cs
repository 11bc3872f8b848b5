using System.Runtime.ExceptionServices;

namespace Coordination.Client.ChangeStreams;

/// <summary>Merges the changes of several watches in the order of their zxids, for one reader.</summary>
/// <remarks>Each watch has an order of its own, because a server can replay one from the log while it sends another as it happens.
/// So a zxid is returned only when every watch is complete up to it. A silent watch reports that only with the response to a ping,
/// which the reader therefore requests.</remarks>
internal sealed class ChangeMerger(ChangeWatcher watcher, TimeProvider time) : IDisposable
{
    // Beyond these, a watch ends, and reads the log when its reader has caught up.
    private const long MaxBytesInFirstFeed = 8 << 20;
    private const int MaxDivisorOfFeeds = 8;
    private const long MaxBytesHere = 256 << 10;

    // For a ping that was in flight already, or lost with its connection.
    private static readonly TimeSpan s_firstRepeat = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_lastRepeat = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly List<Source> _sources = [];
    private TaskCompletionSource? _changed;
    private bool _isDisposed;

    /// <summary>Lists the changes of a zxid, without those that an earlier watch has, too.</summary>
    internal static List<T> Join<T, TKey>(
        List<(Source Source, List<ZnodeChange> Changes)> taken, Func<Source, ZnodeChange, T?> select, Func<T, TKey> keyOf)
        where T : class
    {
        var joined = new List<T>();
        foreach (var (source, changes) in taken)
        {
            var earlier = joined.Count == 0 ? null : joined.Select(keyOf).ToHashSet();
            foreach (var change in changes)
            {
                if (select(source, change) is { } item && earlier?.Contains(keyOf(item)) != true)
                    joined.Add(item);
            }
        }
        return joined;
    }

    /// <summary>Starts a watch. No change is returned until it has started.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="fromZxid">The zxid after which it starts.</param>
    /// <param name="scope">Whether it includes the descendants.</param>
    /// <param name="isAwaited">Whether the caller waits for <see cref="Source.Start"/>.</param>
    /// <param name="tag">For the reader.</param>
    internal Source Add(string path, long fromZxid, ChangeScope scope, bool isAwaited = false, object? tag = null)
    {
        var source = new Source(path, scope, isAwaited) { Through = fromZxid, Tag = tag };
        long maxBytes = MaxBytesInFirstFeed;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _sources.Add(source);
            maxBytes /= Math.Min(_sources.Count, MaxDivisorOfFeeds);
        }
        _ = FillAsync(source, fromZxid, maxBytes);
        return source;
    }

    internal void Remove(Source source)
    {
        lock (_gate)
        {
            _sources.Remove(source);
            Signal();
        }
        source.End.Cancel();
    }

    /// <summary>Takes the changes of the next zxid, by watch.</summary>
    /// <exception cref="Exception">A watch has failed after its start.</exception>
    /// <exception cref="ObjectDisposedException">The merger or the client is disposed.</exception>
    internal async ValueTask<List<(Source Source, List<ZnodeChange> Changes)>> TakeAsync(CancellationToken cancellationToken)
    {
        var repeat = TimeSpan.Zero;
        for (long requestedAt = 0; ;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task changed;
            bool isBlocked;
            lock (_gate)
            {
                if (TryTake(out isBlocked) is { } changes)
                    return changes;
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            if (isBlocked && (repeat == TimeSpan.Zero || time.GetElapsedTime(requestedAt) >= repeat))
            {
                watcher.RequestProgress();
                requestedAt = time.GetTimestamp();
                repeat = TimeSpan.FromTicks(Math.Clamp(2 * repeat.Ticks, s_firstRepeat.Ticks, s_lastRepeat.Ticks));
            }
            await changed.WaitAsync(isBlocked ? repeat : Timeout.InfiniteTimeSpan, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        Source[] sources;
        lock (_gate)
        {
            (_isDisposed, sources) = (true, [.. _sources]);
            Signal();
        }
        Array.ForEach(sources, Remove);
    }

    private List<(Source, List<ZnodeChange>)>? TryTake(out bool isBlocked)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        long next = long.MaxValue, complete = long.MaxValue;
        foreach (var source in _sources)
        {
            source.Failure?.Throw();
            if (source.Batches.TryPeek(out var batch))
                next = Math.Min(next, batch.Zxid);
            else
                complete = Math.Min(complete, source.Through);
        }
        isBlocked = next != long.MaxValue;
        if (!isBlocked || complete < next)
            return null;
        var changes = new List<(Source, List<ZnodeChange>)>(1);
        foreach (var source in _sources)
        {
            if (!source.Batches.TryPeek(out var batch) || batch.Zxid != next)
                continue;
            changes.Add((source, source.Batches.Dequeue().Changes));
            if ((source.Bytes -= batch.Bytes) <= MaxBytesHere / 2)
                source.Room?.TrySetResult();
        }
        return changes;
    }

    private async Task FillAsync(Source source, long fromZxid, long maxBytes)
    {
        var ended = source.End.Token;
        try
        {
            var batches = watcher.ReadBatchesAsync(source.Path, fromZxid, source.Scope, maxBytes, ended);
            await foreach (var batch in batches.ConfigureAwait(false))
            {
                source.Start.TrySetResult(batch.Zxid);
                await Put(source, batch).WaitAsync(ended).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            lock (_gate)
            {
                // A failed start concerns only the caller that waits for it.
                if (source.Start.TrySetException(failure) && source.IsAwaited)
                    _sources.Remove(source);
                source.Failure = ExceptionDispatchInfo.Capture(failure);
                _ = source.Start.Task.Exception;
                Signal();
            }
        }
    }

    private Task Put(Source source, ChangeBatch batch)
    {
        lock (_gate)
        {
            source.Through = batch.Zxid;
            if (batch.Changes.Count > 0)
            {
                source.Batches.Enqueue(batch);
                source.Bytes += batch.Bytes;
            }
            Signal();
            return source.Bytes <= MaxBytesHere
                ? Task.CompletedTask
                : (source.Room = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private void Signal()
    {
        _changed?.SetResult();
        _changed = null;
    }

    /// <summary>One watch. The merger's gate guards what changes.</summary>
    internal sealed class Source(string path, ChangeScope scope, bool isAwaited)
    {
        internal string Path => path;

        internal ChangeScope Scope => scope;

        internal bool IsAwaited => isAwaited;

        internal object? Tag { get; init; }

        /// <summary>For a watch from now on: the zxid after which it starts.</summary>
        internal TaskCompletionSource<long> Start { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal CancellationTokenSource End { get; } = new();

        internal Queue<ChangeBatch> Batches { get; } = new();

        /// <summary>All changes up to this zxid have arrived.</summary>
        internal long Through { get; set; }

        internal long Bytes { get; set; }

        internal TaskCompletionSource? Room { get; set; }

        internal ExceptionDispatchInfo? Failure { get; set; }
    }
}
