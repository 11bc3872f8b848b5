using Coordination.Client.Recipes;
using Medallion.Threading;

namespace Coordination.Client;

/// <summary>Acquires a lock or a ticket in the four forms of DistributedLock's interfaces.</summary>
/// <param name="path">The path of the lock.</param>
/// <param name="acquire">Acquires it within a timeout. Returns null if that was not possible.</param>
internal sealed class Acquirer(string path, Func<TimeSpan, CancellationToken, Task<LockHandle?>> acquire)
{
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        CheckTimeout(timeout);
        return new ValueTask<IDistributedSynchronizationHandle?>(AttemptAsync(timeout, cancellationToken));
    }

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var limit = timeout ?? Timeout.InfiniteTimeSpan;
        CheckTimeout(limit);
        return new ValueTask<IDistributedSynchronizationHandle>(WaitAsync());

        async Task<IDistributedSynchronizationHandle> WaitAsync() =>
            await AttemptAsync(limit, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"{path} was not acquired within {limit.TotalSeconds:0.###} s");
    }

    // The client has only asynchronous operations. They do not continue on the caller's synchronization context, so it can block.
    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        TryAcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        AcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    private static void CheckTimeout(TimeSpan timeout)
    {
        if ((timeout < TimeSpan.Zero && timeout != Timeout.InfiniteTimeSpan) || timeout.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "must be infinite, or between 0 and 24 days");
    }

    private async Task<IDistributedSynchronizationHandle?> AttemptAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        await acquire(timeout, cancellationToken).ConfigureAwait(false) is { } held
            ? new CoordinationSynchronizationHandle(held)
            : null;
}
