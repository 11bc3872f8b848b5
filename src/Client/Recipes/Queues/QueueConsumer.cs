namespace Coordination.Client.Recipes;

/// <summary>Waits for the elements of a queue, claims them, and counts their attempts.</summary>
/// <remarks>A change of an empty queue wakes all its consumers. So only one caller of each queue object waits on the servers, and
/// one that finds nothing lets more time pass before it looks again.</remarks>
internal sealed class QueueConsumer(DistributedQueue queue)
{
    private static readonly TimeSpan _minPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMilliseconds(500);

    private readonly ICoordinationClient _client = queue.Client;
    private readonly ElementFinder _finder = new(queue);
    private readonly SemaphoreSlim _waitGate = new(1, 1);

    internal async Task<QueueItem> TakeAsync(CancellationToken cancellationToken)
    {
        if (await TryTakeAsync(null, cancellationToken).ConfigureAwait(false) is { } first)
            return first;
        await _waitGate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            for (int round = 1; ; round++)
            {
                long began = _client.TimeProvider.GetTimestamp();
                var wait = new QueueWait(queue);
                await using (wait.ConfigureAwait(false))
                {
                    // No event announces an element that was put before the watches, so each round looks again.
                    if (await TryTakeAsync(wait, cancellationToken).ConfigureAwait(false) is { } item)
                        return item;
                    await wait.WaitAsync(cancellationToken).ConfigureAwait(false);
                }
                var pause = SchedulingRules.Backoff(_minPause, _maxPause, round) * (0.5 + Random.Shared.NextDouble() / 2)
                    - _client.TimeProvider.GetElapsedTime(began);
                if (pause > TimeSpan.Zero)
                    await Task.Delay(pause, _client.TimeProvider, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _waitGate.Release();
        }
    }

    private async Task<QueueItem?> TryTakeAsync(QueueWait? wait, CancellationToken cancellationToken)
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

        async Task<QueueItem?> AttemptAsync(bool isMissing)
        {
            if (isMissing)
                await queue.EnsureAsync(cancellationToken).ConfigureAwait(false);
            while (await _finder.ClaimAsync(wait, cancellationToken).ConfigureAwait(false) is { } claim)
            {
                var opening = EphemeralNode.WaitOrReleaseAsync(
                    OpenAsync(claim), static item => item?.ReleaseAsync().AsTask() ?? Task.CompletedTask, cancellationToken);
                if (await opening.ConfigureAwait(false) is { } item)
                    return item;
            }
            return null;
        }
    }

    /// <returns>Null if another consumer has completed the element since it was listed, or if it is not one that can be
    /// processed.</returns>
    private async Task<QueueItem?> OpenAsync(QueueClaim claim)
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
                return new ClaimedElement(queue, claim, znode, attempt: 1).ToItem();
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
            return keepsClaim ? new ClaimedElement(queue, claim, znode, before + 1).ToItem() : null;
        }
        finally
        {
            if (!keepsClaim)
                await claim.ReleaseAsync().ConfigureAwait(false);
        }
    }
}
