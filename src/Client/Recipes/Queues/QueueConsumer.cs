using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Waits for the elements of a queue, claims them, and counts their attempts.</summary>
/// <remarks>A new element concerns all waiting consumers. So only one caller of each queue object waits on the servers.</remarks>
internal sealed class QueueConsumer(DistributedQueue queue)
{
    // Limits the delay after leases that found no element to 160 ms.
    private const int MaxMisses = 6;

    private readonly ICoordinationClient _client = queue.Client;
    private readonly ElementFinder _finder = new(queue);
    private readonly SemaphoreSlim _waitGate = new(1, 1);
    private readonly DistributedSemaphore? _limit = queue.Options.LimitPath is { } count
        ? new DistributedSemaphore(queue.Client, queue.Options.SemaphorePath ?? count, count, queue.Options.Logger)
        : null;

    // A consumer of an empty queue must leave the leases to the other users of its limit. So it looks for an element before it asks
    // for a lease, unless one of these two fields shows a backlog.
    private volatile bool _hasFoundLast;
    // The elements that the last look has found for the next callers at the gate.
    private int _leftOver;
    private bool _hasReportedUncounted;

    internal async Task<QueueItem> TakeAsync(CancellationToken cancellationToken)
    {
        QueueItem? item = null;
        if (_limit is null || _hasFoundLast)
            item = await TryTakeNowAsync(cancellationToken).ConfigureAwait(false);
        while (item is null)
        {
            item = await TakeAtGateAsync(cancellationToken).ConfigureAwait(false)
                ?? await TryTakeNowAsync(cancellationToken).ConfigureAwait(false);
        }
        return item;
    }

    /// <returns>Null if an earlier caller has seen an element for this one, which can take it beside other callers.</returns>
    private async Task<QueueItem?> TakeAtGateAsync(CancellationToken cancellationToken)
    {
        QueueItem? item = null;
        await _waitGate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (Volatile.Read(ref _leftOver) > 0)
                Interlocked.Decrement(ref _leftOver);
            else if (_limit is null || !await LookAsync(null).ConfigureAwait(false))
                await WaitUntilAsync(LookAsync, cancellationToken).ConfigureAwait(false);
            return item;
        }
        finally
        {
            _waitGate.Release();
        }

        async Task<bool> LookAsync(QueueWait? wait)
        {
            item = await (_limit is null
                ? TryTakeAsync(wait, lease: null, cancellationToken)
                : TryTakeAfterLookAsync(wait, cancellationToken)).ConfigureAwait(false);
            return item is not null;
        }
    }

    private async Task<QueueItem?> TryTakeAfterLookAsync(QueueWait? wait, CancellationToken cancellationToken)
    {
        for (int misses = 0; ; misses++)
        {
            int free = await WithParentsAsync(() => _finder.CountFreeAsync(wait, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
            if (free == 0)
                return null;
            if (await TryTakeNowAsync(cancellationToken).ConfigureAwait(false) is { } item)
            {
                Volatile.Write(ref _leftOver, free - 1);
                return item;
            }
            await Retry.DelayAsync(_client, Math.Min(misses, MaxMisses), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a lease if the queue has a limit, but not for an element.</summary>
    private async Task<QueueItem?> TryTakeNowAsync(CancellationToken cancellationToken)
    {
        if (_limit is null)
            return await TryTakeAsync(null, lease: null, cancellationToken).ConfigureAwait(false);
        var lease = await _limit.AcquireAsync(cancellationToken).ConfigureAwait(false);
        var item = await TryTakeWithLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        _hasFoundLast = item is not null;
        if (item is null)
            Volatile.Write(ref _leftOver, 0);
        return item;
    }

    private async Task<QueueItem?> TryTakeWithLeaseAsync(LockHandle lease, CancellationToken cancellationToken)
    {
        QueueItem? item = null;
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease.LostToken);
            item = await TryTakeAsync(null, lease, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The lease is lost.
        }
        finally
        {
            if (item is null)
                EphemeralNode.Abandon(lease.DisposeAsync().AsTask());
        }
        if (item is null || lease.IsHeld)
            return item;
        await item.ReleaseAsync().ConfigureAwait(false);
        return null;
    }

    // No event announces an element that was put before the watches, so the first round looks again.
    private async Task WaitUntilAsync(Func<QueueWait, Task<bool>> look, CancellationToken cancellationToken)
    {
        var wait = new QueueWait(queue);
        await using var disposal = wait.ConfigureAwait(false);
        while (!await look(wait).ConfigureAwait(false))
            await wait.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private Task<QueueItem?> TryTakeAsync(QueueWait? wait, LockHandle? lease, CancellationToken cancellationToken)
    {
        return WithParentsAsync(AttemptAsync, cancellationToken);

        async Task<QueueItem?> AttemptAsync()
        {
            while (await _finder.ClaimAsync(wait, cancellationToken).ConfigureAwait(false) is { } claim)
            {
                var opening = EphemeralNode.WaitOrReleaseAsync(
                    OpenAsync(claim, lease), static item => item?.ReleaseAsync().AsTask() ?? Task.CompletedTask, cancellationToken);
                if (await opening.ConfigureAwait(false) is { } item)
                    return item;
            }
            return null;
        }
    }

    private async Task<T> WithParentsAsync<T>(Func<Task<T>> step, CancellationToken cancellationToken)
    {
        for (int missing = 0; ; missing++)
        {
            await Retry.DelayAsync(_client, missing, cancellationToken).ConfigureAwait(false);
            try
            {
                return await Attempts.RunAsync(_client, () => AttemptAsync(missing > 0), cancellationToken).ConfigureAwait(false);
            }
            catch (NoNodeException) when (missing < Retry.MaxMissing)
            {
                // The next attempt creates the parents.
            }
        }

        async Task<T> AttemptAsync(bool isMissing)
        {
            if (isMissing)
                await queue.EnsureAsync(cancellationToken).ConfigureAwait(false);
            return await step().ConfigureAwait(false);
        }
    }

    /// <returns>Null if another consumer has completed the element since it was listed, or if it is not one that can be
    /// processed.</returns>
    private async Task<QueueItem?> OpenAsync(QueueClaim claim, LockHandle? lease)
    {
        bool keepsClaim = false;
        try
        {
            var reading = OptionalRead.DataAsync(_client, claim.ElementPath, CancellationToken.None);
            if (await reading.ConfigureAwait(false) is not { } znode)
                return null;
            claim.ElementCzxid = znode.Stat.Czxid;
            if (queue.Options.MaxAttempts is not null)
            {
                try
                {
                    (var item, keepsClaim) = await OpenCountedAsync(claim, znode, lease).ConfigureAwait(false);
                    return item;
                }
                catch (CoordinationException denial) when (denial.Code == ErrorCode.NoAuth)
                {
                    if (!Interlocked.Exchange(ref _hasReportedUncounted, true))
                        queue.Log.AttemptsNotCounted(queue.Path, denial.Message);
                }
            }
            // Without dead letters, an element in another format keeps its claim. Otherwise each later call would fail on it.
            keepsClaim = true;
            return new ClaimedElement(queue, claim, znode, attempt: 1) { IsCounted = false }.ToItem(lease);
        }
        finally
        {
            if (!keepsClaim)
                await claim.ReleaseAsync().ConfigureAwait(false);
        }
    }

    private async Task<(QueueItem? Item, bool KeepsClaim)> OpenCountedAsync(QueueClaim claim, Znode znode, LockHandle? lease)
    {
        if (znode.Stat.NumChildren > 0 || QueueElement.DecodeIfFramed(znode.Data).Length > QueueElement.MaxMovable)
        {
            // No transaction can move it, so the claim keeps it out of the way.
            queue.Log.ElementIsSkipped(queue.Path, claim.Name, znode.Stat.NumChildren > 0 ? "has children" : "is too large");
            return (null, KeepsClaim: true);
        }
        int before = (int)Math.Min((long)ElementName.AttemptsOf(claim.Name) + znode.Version, int.MaxValue - 1);
        string? problem = !QueueElement.IsFramed(znode.Data.Span) ? QueueElement.NotFramed
            : before >= queue.Options.MaxAttempts ? "its consumer was lost, and the limit of attempts is reached"
            : null;
        if (problem is not null)
        {
            await new ClaimedElement(queue, claim, znode, before).BuryAsync(problem).ConfigureAwait(false);
            return (null, KeepsClaim: true);
        }
        return await claim.TryCountAttemptAsync(znode).ConfigureAwait(false)
            ? (new ClaimedElement(queue, claim, znode, before + 1).ToItem(lease), KeepsClaim: true)
            : (null, KeepsClaim: false);
    }
}
