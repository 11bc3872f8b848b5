using Coordination.Client.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>A fair, distributed semaphore. Its number of leases is fixed, or the data of a znode.</summary>
/// <remarks>With a fixed number, it is compatible with Curator's <c>InterProcessSemaphoreV2</c>: one contender at a time waits for
/// a free lease, under a lock. The number of leases must be the same for all users.</remarks>
public sealed class DistributedSemaphore
{
    internal const string Prefix = "lease-";

    private readonly ICoordinationClient _client;
    private readonly string _path;
    private readonly string _leases;
    private readonly DistributedLock _lock;
    private readonly int _count;
    private readonly LiveSemaphore? _live;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the semaphore; created as a container if it does not exist.</param>
    /// <param name="count">The number of leases, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number is less than 1.</exception>
    public DistributedSemaphore(ICoordinationClient client, string path, int count)
        : this(client, path)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        _count = count;
    }

    /// <summary>Creates a semaphore whose number of leases can change while it is used. It sends no request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the semaphore; created as a container if it does not exist.</param>
    /// <param name="countPath">The znode whose data is the number of leases, as decimal text from 0. It can be
    /// <paramref name="path"/>. Lowering the number ends no lease. While the znode is missing or invalid, no lease is granted, and
    /// the client logs a warning.</param>
    public DistributedSemaphore(ICoordinationClient client, string path, string countPath)
        : this(client, path, countPath, logger: null)
    {
    }

    internal DistributedSemaphore(ICoordinationClient client, string path, string countPath, ILogger? logger)
        : this(client, path)
    {
        var count = new LeaseCount(client, ChrootPath.ToServer(string.Empty, countPath), logger);
        _live = new LiveSemaphore(client, _leases, $"{_path}/locks", count);
    }

    private DistributedSemaphore(ICoordinationClient client, string path)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _path = ChrootPath.ToServer(string.Empty, path);
        _leases = _path + "/leases";
        _lock = new DistributedLock(client, path + "/locks");
    }

    private enum Outcome
    {
        Acquired,

        /// <summary>All leases are taken.</summary>
        NoneFree,

        /// <summary>The session ended, or the lock was lost.</summary>
        Lost,
    }

    /// <summary>Acquires a lease. Waits as long as necessary, as <see cref="DistributedLock.AcquireAsync"/> does.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public Task<LockHandle> AcquireAsync(CancellationToken cancellationToken = default) =>
        LockActivity.RunAsync(_path, () => _live?.AcquireAsync(cancellationToken) ?? QueueAsync(cancellationToken));

    /// <summary>Acquires a lease within a timeout.</summary>
    /// <param name="timeout">The timeout, as for <see cref="DistributedLock.TryAcquireAsync"/>. With <see cref="TimeSpan.Zero"/>,
    /// the call takes a free lease even if others are waiting.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lease; null if none was acquired in time.</returns>
    public Task<LockHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) => TimedAcquisition.TryAsync(
        async (mayWait, token) => mayWait
            ? await AcquireAsync(token).ConfigureAwait(false)
            : await LockActivity.RunAsync(_path, () => _live?.AcquireFreeAsync(token) ?? AcquireFreeAsync(token))
                .ConfigureAwait(false),
        _path, _client, timeout, cancellationToken);

    private async Task<LockHandle> QueueAsync(CancellationToken cancellationToken)
    {
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(_client, losses, cancellationToken).ConfigureAwait(false);
            if (await TakeUnderLockAsync(cancellationToken).ConfigureAwait(false) is { } lease)
                return lease;
        }
    }

    private async Task<LockHandle?> TakeUnderLockAsync(CancellationToken cancellationToken)
    {
        var held = await _lock.AcquireAsync(cancellationToken).ConfigureAwait(false);
        LockHandle? lease = null;
        try
        {
            (_, lease) = await TakeAsync(mayWait: true, held.LostToken, cancellationToken).ConfigureAwait(false);
            await held.DisposeAsync().ConfigureAwait(false);
            return lease;
        }
        catch
        {
            EphemeralNode.Abandon(DistributedMultiLock.ReleaseAsync(lease is null ? [held] : [held, lease]));
            throw;
        }
    }

    // A single attempt does not queue for the lock, since its holder may be waiting for long although a lease is free.
    private async Task<LockHandle?> AcquireFreeAsync(CancellationToken cancellationToken)
    {
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(_client, losses, cancellationToken).ConfigureAwait(false);
            var (outcome, lease) = await TakeAsync(mayWait: false, CancellationToken.None, cancellationToken).ConfigureAwait(false);
            if (outcome != Outcome.Lost)
                return lease;
        }
    }

    private async Task<(Outcome Outcome, LockHandle? Lease)> TakeAsync(
        bool mayWait, CancellationToken lockLost, CancellationToken cancellationToken)
    {
        var node = await ContenderNode.EnterAsync(_client, _leases, Prefix, default, cancellationToken).ConfigureAwait(false);
        var outcome = Outcome.Lost;
        try
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, node.Session.Ended, lockLost);
            outcome = await WaitAsync(node, mayWait, linked.Token).ConfigureAwait(false);
            return (outcome, outcome == Outcome.Acquired ? new LockHandle(_client, node) : null);
        }
        catch (Exception exception) when (
            exception is OperationCanceledException or NoNodeException && !cancellationToken.IsCancellationRequested)
        {
            return (Outcome.Lost, null);
        }
        finally
        {
            if (outcome != Outcome.Acquired)
                EphemeralNode.Abandon(node.LeaveAsync());
        }
    }

    private async Task<Outcome> WaitAsync(ContenderNode node, bool mayWait, CancellationToken cancellationToken)
    {
        var outcome = OutcomeOf(node, node.Names);
        if (outcome != Outcome.NoneFree || !mayWait)
            return outcome;
        TimedAcquisition.NoteBlocked();
        var signal = new ChangeSignal();
        try
        {
            while (true)
            {
                signal.Reset();
                var leases = await Attempts.RunAsync(
                    _client, () => _client.GetChildrenAsync(_leases, signal.Notify, cancellationToken).AsTask(), cancellationToken)
                    .ConfigureAwait(false);
                outcome = OutcomeOf(node, leases.Names);
                if (outcome != Outcome.NoneFree)
                    return outcome;
                await signal.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _client.Forget(_leases, signal.Notify);
        }
    }

    private Outcome OutcomeOf(ContenderNode node, IReadOnlyList<string> names) =>
        !names.Contains(node.Name, StringComparer.Ordinal) ? Outcome.Lost
        : !IsAmongFirst(names, node, _count) ? Outcome.NoneFree
        : node.Session.IsAlive ? Outcome.Acquired
        : Outcome.Lost;

    /// <summary>Whether the znode has a lease. Later ones are ignored, because they belong to single attempts, which do not
    /// wait.</summary>
    /// <remarks>Curator counts them, too, so it never takes more leases than this method allows.</remarks>
    private static bool IsAmongFirst(IReadOnlyList<string> names, ContenderNode node, int count)
    {
        var members = node.Place.Sort(names);
        int later = members.Count - 1 - members.IndexOf(node.Name);
        return names.Count - later <= count;
    }
}
