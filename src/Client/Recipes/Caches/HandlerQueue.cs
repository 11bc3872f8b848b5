using System.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>One call of an application's handler.</summary>
/// <param name="Path">The znode, for the log.</param>
/// <param name="Run">Calls the handler.</param>
internal readonly record struct HandlerCall(string Path, Func<Task> Run);

/// <summary>Calls the handlers of a cache one at a time, so that they never delay the cache.</summary>
/// <remarks>When the queue is full, all later changes are merged by path, until the handlers have reached them. So the memory is
/// limited by the size of the tree, and the handlers still end at the latest snapshot.</remarks>
/// <param name="log">The log.</param>
/// <param name="callsOf">Returns the calls for an update. It is enumerated while they run.</param>
internal sealed class HandlerQueue(RecipeLog log, Func<CacheUpdate, IEnumerable<HandlerCall>> callsOf)
{
    private const long MaxBytes = 16 << 20;
    // A change with its path, its two Stats and its update. That limits the queue to about 8,000 changes.
    private const int BytesPerChange = 2048;

    private readonly Lock _gate = new();
    private readonly ChangeSignal _signal = new();
    private readonly Queue<CacheUpdate> _updates = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _bytes;
    private SortedDictionary<string, CacheChange>? _merged;
    private IReadOnlySet<string>? _mergedUnreadable;

    /// <summary>Completes when the handlers have received the first update, or when one of them continues asynchronously. Such a
    /// handler may wait for something that its caller does only after the start.</summary>
    internal Task Started => _started.Task;

    /// <summary>Makes a synchronous handler look like an asynchronous one.</summary>
    internal static Func<T, Task>? Wrap<T>(Action<T>? handler) => handler is null ? null : value =>
    {
        handler(value);
        return Task.CompletedTask;
    };

    internal void Add(CacheUpdate update)
    {
        lock (_gate)
        {
            if (_merged is null && _bytes < MaxBytes)
            {
                _updates.Enqueue(update);
                _bytes += BytesOf(update);
            }
            else
            {
                Merge(update);
            }
        }
        _signal.Notify(default);
    }

    /// <summary>Calls the handlers until it is cancelled. It then does not wait for an asynchronous handler.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        Activity.Current = null;
        while (true)
        {
            _signal.Reset();
            while (Take() is { } update)
                await DeliverAsync(update, cancellationToken).ConfigureAwait(false);
            await _signal.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static long BytesOf(CacheUpdate update) =>
        update.Changes.Sum(static change => (long)BytesPerChange + (change.Now?.Data.Length ?? 0));

    private void Merge(CacheUpdate update)
    {
        _merged ??= new(StringComparer.Ordinal);
        _mergedUnreadable = update.Unreadable;
        foreach (var change in update.Changes)
        {
            var whole = _merged.Remove(change.Path, out var earlier)
                ? change with { Before = earlier.Before, WasUnreadable = earlier.WasUnreadable }
                : change;
            if (!whole.IsEmpty)
                _merged.Add(change.Path, whole);
        }
    }

    private CacheUpdate? Take()
    {
        lock (_gate)
        {
            if (_updates.TryDequeue(out var update))
                _bytes -= BytesOf(update);
            else if (_merged is not null)
                (update, _merged, _mergedUnreadable) = (new CacheUpdate(_mergedUnreadable!, [.. _merged.Values]), null, null);
            return update;
        }
    }

    private async Task DeliverAsync(CacheUpdate update, CancellationToken cancellationToken)
    {
        foreach (var call in callsOf(update))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var running = CallAsync(call);
            if (!running.IsCompleted)
                _started.TrySetResult();
            await running.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        _started.TrySetResult();
    }

    private async Task CallAsync(HandlerCall call)
    {
        // The runtime restores the thread's context when this method returns or first waits.
        SynchronizationContext.SetSynchronizationContext(new LoggingContext(log, call.Path));
        try
        {
            await call.Run().ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            log.CacheHandlerFailed(call.Path, exception);
        }
    }

    /// <summary>An async lambda that is added to an event is <c>async void</c>. Its exception is thrown in the context in which it
    /// began, and would end the process without one.</summary>
    private sealed class LoggingContext(RecipeLog log, string path) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => ThreadPool.QueueUserWorkItem(_ =>
        {
            try
            {
                d(state);
            }
            catch (Exception exception)
            {
                log.CacheHandlerFailed(path, exception);
            }
        });
    }
}
