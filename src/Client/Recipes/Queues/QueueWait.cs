using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>One wait of a consumer that has found no element: for a new one, a released one, or a delayed one.</summary>
internal sealed class QueueWait(DistributedQueue queue) : IAsyncDisposable
{
    private readonly ChangeSignal _signal = new();
    private readonly List<IAsyncDisposable> _watches = [];

    /// <summary>For one-shot watches on the children of the queue and of its claims.</summary>
    internal Action<WatchEvent> Watcher => _signal.Notify;

    /// <summary>When the next delayed element is due, in milliseconds since 1970; null if there is none.</summary>
    internal long? Until { get; set; }

    private long Now => queue.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Watches the children without listing them, which only a persistent watch can do.</summary>
    internal async Task WatchAsync(CancellationToken cancellationToken)
    {
        foreach (string path in ((string[])[queue.Path, queue.ClaimPath]).Skip(_watches.Count))
        {
            var watching = queue.Client.WatchAsync(path, AddWatchMode.Persistent, Watcher, CancellationToken.None).AsTask();
            _watches.Add(await EphemeralNode.WaitOrReleaseAsync(
                watching, static watch => watch.DisposeAsync().AsTask(), cancellationToken).ConfigureAwait(false));
        }
    }

    internal async Task WaitAsync(CancellationToken cancellationToken)
    {
        var timeout = Until is { } until
            ? TimeSpan.FromMilliseconds(Math.Clamp(until - Now, 1, int.MaxValue))
            : Timeout.InfiniteTimeSpan;
        using var due = new CancellationTokenSource(timeout, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(due.Token, cancellationToken);
        // The clock of a test may have passed the time before the timer existed, and may never move again.
        if (Until is null || Until > Now)
            await _signal.Changed.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    public async ValueTask DisposeAsync()
    {
        queue.Client.Forget(queue.Path, Watcher);
        queue.Client.Forget(queue.ClaimPath, Watcher);
        foreach (var watch in _watches)
            await watch.DisposeAsync().ConfigureAwait(false);
    }
}
