namespace Coordination.Client.Recipes;

/// <summary>A lock or a period of leadership that a grain holds. Disposing it releases it, and so does the deactivation of the
/// grain, after <c>OnDeactivateAsync</c>. Until then, Orleans does not deactivate the grain for being idle.</summary>
public sealed class GrainLock : IAsyncDisposable
{
    private readonly LockHandle _handle;
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Task> _release;

    internal GrainLock(LockHandle handle)
    {
        _handle = handle;
        _release = new Lazy<Task>(() => handle.DisposeAsync().AsTask());
    }

    /// <summary>A number that grows with each holder. Store it with the protected data, and reject writes with a lower
    /// one.</summary>
    public long FencingToken => _handle.FencingToken;

    /// <summary>The path of the holder's znode. Pass it to <see cref="Transaction.CheckHeld(string, long)"/> for writes that must
    /// fail after the lock is lost.</summary>
    public string Path => _handle.Path;

    /// <summary>Whether the lock is guaranteed to be held now.</summary>
    public bool IsHeld => _handle.IsHeld;

    /// <summary>Cancelled as soon as the lock is lost, even during a call of the grain. Not cancelled when the lock is
    /// released.</summary>
    /// <remarks>Callbacks of the token run outside the grain. Use <see cref="GrainLockOptions.OnLost"/> to change its
    /// fields.</remarks>
    public CancellationToken LostToken => _handle.LostToken;

    /// <summary>Whether the grain has released the lock itself.</summary>
    internal bool IsDisposed => _disposed.Task.IsCompleted;

    /// <summary>Releases the lock. Further calls have no effect.</summary>
    public ValueTask DisposeAsync()
    {
        _disposed.TrySetResult();
        return new ValueTask(ReleaseAsync());
    }

    internal Task ReleaseAsync() => _release.Value;

    /// <summary>Completes when the lock is disposed or lost, or the token is cancelled.</summary>
    internal async Task WaitForEndAsync(CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(LostToken, cancellationToken);
        await _disposed.Task.WaitAsync(linked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
