using Coordination.Client.Recipes;
using Medallion.Threading;

namespace Coordination.Client;

/// <summary>A <see cref="DistributedSemaphore"/> as an <see cref="IDistributedSemaphore"/>.</summary>
internal sealed class SemaphoreAdapter(string name, int maxCount, DistributedSemaphore semaphore)
    : IDistributedSemaphore
{
    private readonly Acquirer _acquirer = new(name, semaphore.TryAcquireAsync);

    public string Name => name;

    public int MaxCount => maxCount;

    public IDistributedSynchronizationHandle? TryAcquire(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _acquirer.TryAcquire(timeout, cancellationToken);

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _acquirer.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _acquirer.TryAcquireAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _acquirer.AcquireAsync(timeout, cancellationToken);
}
