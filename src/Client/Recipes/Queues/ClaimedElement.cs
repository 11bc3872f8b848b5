using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>The transactions that end a claim: they replace its element by successors, a retry or a dead letter.</summary>
internal sealed class ClaimedElement(DistributedQueue queue, QueueClaim claim, Znode znode, int attempt)
{
    // The check and the deletion of the claim, and of the element.
    private const int OwnOperations = 4;

    private readonly ICoordinationClient _client = queue.Client;
    private readonly Guid _id = ElementName.IdOf(claim.Name) ?? ElementId.Of(queue.Client, claim.ElementPath, znode.Stat);

    internal DistributedQueue Queue => queue;

    internal ClientSession Session => claim.Session;

    /// <exception cref="FormatException">The znode is not a single element.</exception>
    internal QueueItem ToItem() => new(QueueElement.Decode(znode.Data))
    {
        Element = this,
        Id = _id,
        Attempt = attempt,
        FencingToken = claim.FencingToken,
        LostToken = claim.Session.Ended,
    };

    internal Task<bool> CompleteAsync(Action<Transaction> addSuccessors, CancellationToken cancellationToken) =>
        ReplaceAsync("completed", addSuccessors, cancellationToken);

    internal Task FailAsync(string reason)
    {
        var options = queue.Options;
        var delay = SchedulingRules.Backoff(options.RetryDelay, options.MaxRetryDelay, attempt);
        return ReturnAsync(() => attempt >= options.MaxAttempts ? BuryAsync(reason) : RetryAsync("retried", delay, attempt));
    }

    internal Task ReleaseAsync() => ReturnAsync(() => RetryAsync("released", TimeSpan.Zero, attempt - 1));

    /// <summary>Moves the element to the dead letters.</summary>
    internal async Task BuryAsync(string reason)
    {
        var cause = new DeadLetterCause(ElementName.PriorityOf(claim.Name), attempt, SchedulingRules.Shorten(reason), _id);
        string path = queue.DeadLetters.PathOf(claim.FencingToken);
        if (await ReplaceAsync("dead", along => DeadLetters.Add(along, path, znode.Data, cause), default).ConfigureAwait(false))
            queue.Log.ElementIsDead(queue.Path, path, cause.Reason);
    }

    private Task<bool> RetryAsync(string outcome, TimeSpan delay, int attempts)
    {
        string name = ElementName.Retry(claim.Name, znode.Stat.Ctime, queue.Time.GetUtcNow() + delay, attempts, _id);
        return ReplaceAsync(
            outcome, along => along.Create($"{queue.Path}/{name}", znode.Data, CreateOptions.PersistentSequential), default);
    }

    private async Task ReturnAsync(Func<Task> move)
    {
        if (queue.Options.MaxAttempts is not null)
        {
            try
            {
                await move().ConfigureAwait(false);
                return;
            }
            catch (CoordinationException exception)
            {
                // The element stays in its place, and its attempt is counted.
                queue.Log.ElementNotMoved(queue.Path, exception.Message);
            }
            catch (ObjectDisposedException)
            {
                // The session has ended with the client.
            }
        }
        await claim.ReleaseAsync().ConfigureAwait(false);
    }

    private async Task<bool> ReplaceAsync(string outcome, Action<Transaction> along, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, claim.Session.Ended);
        try
        {
            if (!await Attempts.RunAsync(_client, () => AttemptAsync(along, linked.Token), linked.Token).ConfigureAwait(false))
                return false;
            QueueDiagnostics.AttemptEnded(queue.Path, outcome);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (LockLostException)
        {
            // Another client has deleted the element without a claim.
            await claim.ReleaseAsync().ConfigureAwait(false);
            return false;
        }
    }

    private async Task<bool> AttemptAsync(Action<Transaction> along, CancellationToken cancellationToken)
    {
        // The server deletes an empty container at any time, so each parent can be missing more than once.
        for (var missing = new List<string>(); ;)
        {
            try
            {
                // If the claim has disappeared with the element while the session lives, an earlier attempt has succeeded.
                return await claim.TryDeleteAsync(along, cancellationToken).ConfigureAwait(false) || (claim.MayBeDeleted
                    && !await claim.HasElementAsync(cancellationToken).ConfigureAwait(false)
                    && claim.Session.End == SessionEnd.None);
            }
            catch (TransactionFailedException failure) when (
                failure is { Reason: NoNodeException, Index: >= OwnOperations, Path: { } path }
                && missing.Count(other => other == path) < Retry.MaxMissing)
            {
                missing.Add(path);
                await EnsureParentAsync(RecipeCreate.ParentOf(path), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    // The dead letters are beside their queue, and have its elements. So they are protected if the queue is, whatever its parent.
    private async Task EnsureParentAsync(string parent, CancellationToken cancellationToken)
    {
        var options = CreateOptions.Container;
        if (parent == queue.DeadLetters.Path)
        {
            try
            {
                options = await RecipeCreate.SendAsync(_client, queue.Path, options, ValueTask.FromResult, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (NoNodeException)
            {
                throw new LockLostException(claim.ElementPath, claim.ElementCzxid);
            }
        }
        await RecipeCreate.EnsurePathAsync(_client, parent, options, cancellationToken).ConfigureAwait(false);
    }
}
