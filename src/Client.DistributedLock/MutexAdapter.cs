using Coordination.Client.Recipes;
using Medallion.Threading;

namespace Coordination.Client;

/// <summary>A <see cref="DistributedLock"/> as an <see cref="IDistributedLock"/>.</summary>
internal sealed class MutexAdapter(string name, DistributedLock mutex) : IDistributedLock
{
    private readonly Acquirer _acquirer = new(name, mutex.TryAcquireAsync);

    public string Name => name;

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
