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
        ? new DistributedSemaphore(queue.Client, queue.Options.SemaphorePath ?? count, count) { Logger = queue.Options.Logger }
        : null;

    internal async Task<QueueItem> TakeAsync(CancellationToken cancellationToken)
    {
        QueueItem? item = null;
        if (_limit is null && await LookAsync(null).ConfigureAwait(false))
            return item!;
        await _waitGate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // With a limit, even the first look can wait for a lease.
            if (_limit is null || !await LookAsync(null).ConfigureAwait(false))
                await WaitUntilAsync(LookAsync, cancellationToken).ConfigureAwait(false);
            return item!;
        }
        finally
        {
            _waitGate.Release();
        }

        async Task<bool> LookAsync(QueueWait? wait)
        {
            item = await (_limit is null
                ? TryTakeAsync(wait, lease: null, cancellationToken)
                : TryTakeWithinLimitAsync(_limit, wait, cancellationToken)).ConfigureAwait(false);
            return item is not null;
        }
    }

    // A consumer of an empty queue must leave the leases to the other queues and users of the limit.
    private async Task<QueueItem?> TryTakeWithinLimitAsync(
        DistributedSemaphore limit, QueueWait? wait, CancellationToken cancellationToken)
    {
        for (int misses = 0; await WithParentsAsync(HasFreeAsync, cancellationToken).ConfigureAwait(false); misses++)
        {
            var lease = await limit.AcquireAsync(cancellationToken).ConfigureAwait(false);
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
            if (item is not null && lease.IsHeld)
                return item;
            await (item?.ReleaseAsync() ?? default).ConfigureAwait(false);
            await Retry.DelayAsync(_client, Math.Min(misses, MaxMisses), cancellationToken).ConfigureAwait(false);
        }
        return null;

        Task<bool> HasFreeAsync() => _finder.HasFreeAsync(wait, cancellationToken);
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
            // Without dead letters, an element in another format keeps its claim. Otherwise each later call would fail on it.
            keepsClaim = queue.Options.MaxAttempts is null;
            if (keepsClaim)
                return new ClaimedElement(queue, claim, znode, attempt: 1).ToItem(lease);
            if (znode.Stat.NumChildren > 0 || QueueElement.DecodeIfFramed(znode.Data).Length > QueueElement.MaxMovable)
            {
                // No transaction can move it, so the claim keeps it out of the way.
                queue.Log.ElementIsSkipped(queue.Path, claim.Name, znode.Stat.NumChildren > 0 ? "has children" : "is too large");
                keepsClaim = true;
                return null;
            }
            int before = (int)Math.Min((long)ElementName.AttemptsOf(claim.Name) + znode.Version, int.MaxValue - 1);
            string? problem = !QueueElement.IsFramed(znode.Data.Span) ? QueueElement.NotFramed
                : before >= queue.Options.MaxAttempts ? "its consumer was lost, and the limit of attempts is reached"
                : null;
            if (problem is not null)
            {
                await new ClaimedElement(queue, claim, znode, before).BuryAsync(problem).ConfigureAwait(false);
                keepsClaim = true;
                return null;
            }
            keepsClaim = await claim.TryCountAttemptAsync(znode).ConfigureAwait(false);
            return keepsClaim ? new ClaimedElement(queue, claim, znode, before + 1).ToItem(lease) : null;
        }
        finally
        {
            if (!keepsClaim)
                await claim.ReleaseAsync().ConfigureAwait(false);
        }
    }
}
