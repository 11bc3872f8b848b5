namespace Coordination.Client.Recipes;

/// <summary>Wakes a loop that reads znodes with one-shot watches. It has a single watcher, so that repeated reads of an unchanged
/// znode add no further ones to the client.</summary>
/// <param name="parent">Notified after this one, for a loop that must know which of its znodes has changed.</param>
internal sealed class ChangeSignal(ChangeSignal? parent = null)
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the first event after <see cref="Reset"/>.</summary>
    internal Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>Called before the reads, which reflect all earlier events.</summary>
    internal void Reset() =>
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    internal void Notify(WatchEvent watchEvent)
    {
        Volatile.Read(ref _changed).TrySetResult();
        parent?.Notify(watchEvent);
    }
}
