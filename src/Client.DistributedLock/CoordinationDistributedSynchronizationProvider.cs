using Coordination.Client.Recipes;
using Medallion.Threading;

namespace Coordination.Client;

/// <summary>Creates the locks and semaphores that are defined by the package DistributedLock.Core.</summary>
/// <param name="client">The client. The caller disposes it.</param>
/// <remarks>A name can contain any characters, and is case-sensitive. Use it for one kind of lock only. Locks are fair and not
/// reentrant. Their handles are of the type <see cref="CoordinationSynchronizationHandle"/>. If the client has no connection at the
/// end of the timeout, attempts throw a <see cref="ConnectionLossException"/>.</remarks>
public sealed class CoordinationDistributedSynchronizationProvider(ICoordinationClient client)
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    /// <summary>The parent of the locks' znodes.</summary>
    public string Root { get; init; } = "/locks";

    /// <summary>The <see cref="DistributedLock.LockDelay"/> of locks and reader-writer locks; zero by default.</summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>Creates a lock, without sending a request.</summary>
    public IDistributedLock CreateLock(string name)
    {
        string path = PathOf(name);
        return new MutexAdapter(path, new DistributedLock(client, path) { LockDelay = LockDelay });
    }

    /// <summary>Creates a reader-writer lock, without sending a request.</summary>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name)
    {
        string path = PathOf(name);
        return new ReaderWriterLockAdapter(path, new DistributedReadWriteLock(client, path) { LockDelay = LockDelay });
    }

    /// <summary>Creates a semaphore, without sending a request.</summary>
    /// <param name="name">The name.</param>
    /// <param name="maxCount">The number of tickets, which must be the same for all users of the semaphore.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number is less than 1.</exception>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxCount, 1);
        string path = PathOf(name);
        return new SemaphoreAdapter(path, maxCount, new DistributedSemaphore(client, path, maxCount));
    }

    private string PathOf(string name) => $"{Root.TrimEnd('/')}/{ZnodeName.Of(name)}";
}
