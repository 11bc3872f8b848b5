using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>A fair, distributed semaphore with a fixed number of leases.</summary>
/// <remarks>Compatible with Curator's <c>InterProcessSemaphoreV2</c>: one contender at a time waits for a free lease, under a lock.
/// The number of leases must be the same for all users.</remarks>
public sealed class DistributedSemaphore
{
    private const string Prefix = "lease-";

    private readonly ICoordinationClient _client;
    private readonly string _leases;
    private readonly DistributedLock _lock;
    private readonly int _count;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the semaphore; created as a container if it does not exist.</param>
    /// <param name="count">The number of leases, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException">The number is less than 1.</exception>
    public DistributedSemaphore(ICoordinationClient client, string path, int count)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        _client = client;
        _leases = ChrootPath.ToServer(string.Empty, path) + "/leases";
        _lock = new DistributedLock(client, path + "/locks");
        _count = count;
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
    public async Task<LockHandle> AcquireAsync(CancellationToken cancellationToken = default)
    {
        for (int losses = 0; ; losses++)
        {
            await Retry.DelayAsync(_client, losses, cancellationToken).ConfigureAwait(false);
            var held = await _lock.AcquireAsync(cancellationToken).ConfigureAwait(false);
            LockHandle? lease = null;
            try
            {
                (_, lease) = await TakeAsync(mayWait: true, held.LostToken, cancellationToken).ConfigureAwait(false);
                await held.DisposeAsync().ConfigureAwait(false);
            }
            catch
            {
                EphemeralNode.Abandon(DistributedMultiLock.ReleaseAsync(lease is null ? [held] : [held, lease]));
                throw;
            }
            if (lease is not null)
                return lease;
        }
    }

    /// <summary>Acquires a lease within a timeout.</summary>
    /// <param name="timeout">The timeout, as for <see cref="DistributedLock.TryAcquireAsync"/>. With <see cref="TimeSpan.Zero"/>,
    /// the call takes a free lease even if others are waiting.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lease; null if none was acquired in time.</returns>
    public Task<LockHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) => TimedAcquisition.TryAsync(
        async (mayWait, token) => mayWait
            ? await AcquireAsync(token).ConfigureAwait(false) : await AcquireFreeAsync(token).ConfigureAwait(false),
        _client.TimeProvider, timeout, cancellationToken);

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
        var names = node.Names;
        while (true)
        {
            if (!names.Contains(node.Name, StringComparer.Ordinal))
                return Outcome.Lost;
            if (IsAmongFirst(names, node))
                return node.Session.IsAlive ? Outcome.Acquired : Outcome.Lost;
            if (!mayWait)
                return Outcome.NoneFree;
            var change = new OneShotWatch();
            var listing = Attempts.RunAsync(
                _client, () => _client.GetChildrenAsync(_leases, change.Notify, cancellationToken).AsTask(), cancellationToken);
            names = (await listing.ConfigureAwait(false)).Names;
            if (!names.Contains(node.Name, StringComparer.Ordinal) || IsAmongFirst(names, node))
            {
                _client.Forget(_leases, change.Notify);
                continue;
            }
            if (await change.WaitAsync(_client, _leases, cancellationToken).ConfigureAwait(false) == WatchEventType.None)
                return Outcome.Lost;
        }
    }

    /// <summary>Whether the znode has a lease. Later ones are ignored, because they belong to single attempts, which do not
    /// wait.</summary>
    /// <remarks>Curator counts them, too, so it never takes more leases than this method allows.</remarks>
    private bool IsAmongFirst(IReadOnlyList<string> names, ContenderNode node)
    {
        var members = node.Place.Sort(names);
        int later = members.Count - 1 - members.IndexOf(node.Name);
        return names.Count - later <= _count;
    }
}
