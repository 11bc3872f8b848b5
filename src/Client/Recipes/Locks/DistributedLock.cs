using System.Text;

namespace Coordination.Client.Recipes;

/// <summary>A fair, distributed lock: contenders acquire it in the order of their requests.</summary>
/// <remarks>Compatible with Curator's <c>InterProcessMutex</c>. Acquiring a free lock takes one round trip, and releasing it
/// another. When a session ends, its locks are released. A contender whose session ends queues again in its next session. An object
/// can be shared by any number of callers, each of which is a separate contender.</remarks>
public sealed class DistributedLock
{
    internal const string Prefix = "lock-";

    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly ReadOnlyMemory<byte> _data;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the lock; created as a container if it does not exist.</param>
    /// <param name="holder">A description of the contender, for other clients to read.</param>
    public DistributedLock(ICoordinationClient client, string path, string holder = "")
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(holder);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        _data = Encoding.UTF8.GetBytes(holder);
    }

    /// <summary>How long the lock stays blocked if the holder's session ends before it releases the lock. Zero, the default, for
    /// not at all; an hour at most.</summary>
    /// <remarks>Use it if the lock protects something that cannot check the <see cref="LockHandle.FencingToken"/>, so that
    /// operations of the lost holder can finish. The holder's value applies to all contenders that use this library; Curator
    /// ignores it. The delay starts when a contender notices the loss. It costs one more round trip when the lock is
    /// acquired.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative or longer than an hour.</exception>
    public TimeSpan LockDelay { get; init => field = LockDelayMarker.Check(value); }

    /// <summary>Acquires the lock. Waits as long as necessary, across lost connections and ended sessions.</summary>
    /// <param name="cancellationToken">Cancels the wait, and removes the contender from the queue.</param>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    /// <exception cref="AccessDeniedException">The client must not write the lock's znode or create its parents.</exception>
    /// <exception cref="CoordinationException">The servers have rejected a request for about 20 seconds, for example because their
    /// disks are full.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed.</exception>
    public async Task<LockHandle> AcquireAsync(CancellationToken cancellationToken = default) =>
        (await AttemptAsync(mayWait: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Acquires the lock within a timeout.</summary>
    /// <param name="timeout">The timeout. <see cref="TimeSpan.Zero"/> makes a single attempt, which succeeds if the lock is free.
    /// Each attempt waits at least 5 seconds for its first responses. Otherwise the timeout includes the round trips.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock; null if another client has held it for too long.</returns>
    /// <exception cref="ConnectionLossException">No server has responded in time, so the lock may be free.</exception>
    /// <exception cref="CoordinationException">The servers have rejected a request until the timeout, or for about 20
    /// seconds.</exception>
    public Task<LockHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        TimedAcquisition.TryAsync(AttemptAsync, _path, _client, timeout, cancellationToken);

    /// <returns>Null if the lock is not free and <paramref name="mayWait"/> is false.</returns>
    internal async Task<LockHandle?> AttemptAsync(bool mayWait, CancellationToken cancellationToken) =>
        await LockQueue.AcquireAsync(
            _client, new LockQueueOptions(_path, Prefix, LockQueue.Previous, _data, LockDelay), mayWait, cancellationToken)
            .ConfigureAwait(false) is { } node ? new LockHandle(_client, node) : null;

    /// <summary>Lists the descriptions of the contenders, starting with the holder.</summary>
    public async ValueTask<IReadOnlyList<string>> GetContendersAsync(CancellationToken cancellationToken = default)
    {
        var contenders = new List<Znode>();
        var names = await OptionalRead.ChildrenAsync(_client, _path, cancellationToken).ConfigureAwait(false);
        foreach (string name in SequentialName.Sort(names))
        {
            if (await OptionalRead.DataAsync(_client, $"{_path}/{name}", cancellationToken).ConfigureAwait(false) is { } znode)
                contenders.Add(znode);
        }
        return [.. contenders.OrderBy(static znode => znode.Stat.Czxid).Select(static znode => znode.Text)];
    }
}
