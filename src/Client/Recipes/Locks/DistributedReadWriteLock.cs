namespace Coordination.Client.Recipes;

/// <summary>A fair, distributed lock with shared readers and exclusive writers.</summary>
/// <remarks>Compatible with Curator's <c>InterProcessReadWriteLock</c>. Readers do not overtake a waiting writer. To upgrade a read
/// lock, release it first: two readers that wait for the write lock would block each other.</remarks>
public sealed class DistributedReadWriteLock
{
    private const string ReadPrefix = "__READ__";
    private const string WritePrefix = "__WRIT__";

    private readonly ICoordinationClient _client;
    private readonly string _path;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the lock; created as a container if it does not exist.</param>
    public DistributedReadWriteLock(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
    }

    /// <summary>The <see cref="DistributedLock.LockDelay"/>. The delay of a lost reader applies only to writers.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative or longer than an hour.</exception>
    public TimeSpan LockDelay { get; init => field = LockDelayMarker.Check(value); }

    private LockQueueOptions ToRead => new(_path, ReadPrefix, PreviousWriter, LockDelay: LockDelay, IsShared: true);

    private LockQueueOptions ToWrite => new(_path, WritePrefix, LockQueue.Previous, LockDelay: LockDelay);

    /// <summary>Acquires a read lock. Waits as long as necessary, as <see cref="DistributedLock.AcquireAsync"/> does.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async Task<LockHandle> AcquireReadAsync(CancellationToken cancellationToken = default) =>
        (await AcquireAsync(ToRead, mayWait: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Acquires the write lock. Waits as long as necessary, as <see cref="DistributedLock.AcquireAsync"/> does.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async Task<LockHandle> AcquireWriteAsync(CancellationToken cancellationToken = default) =>
        (await AcquireAsync(ToWrite, mayWait: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Acquires a read lock within a timeout; see <see cref="DistributedLock.TryAcquireAsync"/>.</summary>
    /// <returns>The lock; null if it was not acquired in time.</returns>
    public Task<LockHandle?> TryAcquireReadAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        TimedAcquisition.TryAsync(
        (mayWait, token) => AcquireAsync(ToRead, mayWait, token), _path, _client, timeout, cancellationToken);

    /// <summary>Acquires the write lock within a timeout; see <see cref="DistributedLock.TryAcquireAsync"/>.</summary>
    /// <returns>The lock; null if it was not acquired in time.</returns>
    public Task<LockHandle?> TryAcquireWriteAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        TimedAcquisition.TryAsync(
        (mayWait, token) => AcquireAsync(ToWrite, mayWait, token), _path, _client, timeout, cancellationToken);

    private static string? PreviousWriter(IReadOnlyList<string> names, int index)
    {
        for (int i = index - 1; i >= 0; i--)
        {
            if (names[i].Contains(WritePrefix, StringComparison.Ordinal))
                return names[i];
        }
        return null;
    }

    private async Task<LockHandle?> AcquireAsync(LockQueueOptions options, bool mayWait, CancellationToken cancellationToken) =>
        await LockQueue.AcquireAsync(_client, options, mayWait, cancellationToken).ConfigureAwait(false) is { } node
            ? new LockHandle(_client, node) : null;
}
