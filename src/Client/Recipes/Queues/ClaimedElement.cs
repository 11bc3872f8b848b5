using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>The transactions that end a claim: they replace its element by successors, a retry or a dead letter.</summary>
internal sealed class ClaimedElement(DistributedQueue queue, QueueClaim claim, Znode znode, int attempt)
{
    private readonly ICoordinationClient _client = queue.Client;
    private readonly Guid _id = ElementName.IdOf(claim.Name) ?? ElementId.Of(queue.Client, claim.ElementPath, znode.Stat);

    internal DistributedQueue Queue => queue;

    internal ClientSession Session => claim.Session;

    /// <exception cref="FormatException">The znode is not a single element.</exception>
    internal QueueItem ToItem(LockHandle? lease) => new(QueueElement.Decode(znode.Data))
    {
        Element = this,
        Id = _id,
        Attempt = attempt,
        FencingToken = claim.FencingToken,
        Lease = lease,
        LostToken = lease?.LostToken ?? claim.Session.Ended,
    };

    internal Task<bool> CompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        // A client has one session at a time, so the other one has ended, or the claim is lost.
        if (completion.Operations.RequiredSession is { } required && required != Session && Session.End == SessionEnd.None)
            throw new SessionExpiredException("multi", claim.ElementPath);
        return EndAsync("completed", token => TryCompleteAsync(completion, token), cancellationToken);
    }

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
        if (await ReplaceAsync("dead", along => DeadLetters.Add(along, path, znode.Data, cause)).ConfigureAwait(false))
            queue.Log.ElementIsDead(queue.Path, path, cause.Reason);
    }

    private Task<bool> RetryAsync(string outcome, TimeSpan delay, int attempts)
    {
        string name = ElementName.Retry(claim.Name, znode.Stat.Ctime, queue.Time.GetUtcNow() + delay, attempts, _id);
        return ReplaceAsync(outcome, along => along.Create($"{queue.Path}/{name}", znode.Data, CreateOptions.PersistentSequential));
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

    private Task<bool> ReplaceAsync(string outcome, Action<Transaction> along) =>
        EndAsync(outcome, token => TryMoveAsync(along, token), CancellationToken.None);

    private async Task<bool> EndAsync(
        string outcome, Func<CancellationToken, Task<bool>> write, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, claim.Session.Ended);
        try
        {
            if (!await Attempts.RunAsync(_client, () => write(linked.Token), linked.Token).ConfigureAwait(false))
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

    private async Task<bool> TryCompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        int count = completion.Operations.Count;
        while (true)
        {
            try
            {
                return await TryReplaceAsync(completion.AddTo, count, cancellationToken).ConfigureAwait(false);
            }
            catch (TransactionFailedException failure) when (failure.Index >= QueueClaim.OwnOperations)
            {
                // The worker knows its operations by their indexes in its own transaction.
                int index = failure.Index - QueueClaim.OwnOperations;
                if (index < count)
                    throw new TransactionFailedException(index, failure.Reason);
                if (!completion.TryAdapt(failure))
                    throw;
            }
        }
    }

    // If the claim has disappeared with the element while the session lives, an earlier attempt has succeeded.
    private async Task<bool> TryReplaceAsync(Action<Transaction> along, int plainOperations, CancellationToken cancellationToken) =>
        await claim.TryDeleteAsync(along, cancellationToken, plainOperations).ConfigureAwait(false) || (claim.MayBeDeleted
            && !await claim.HasElementAsync(cancellationToken).ConfigureAwait(false) && claim.Session.End == SessionEnd.None);

    private async Task<bool> TryMoveAsync(Action<Transaction> along, CancellationToken cancellationToken)
    {
        // The server deletes an empty container at any time, so each parent can be missing more than once.
        for (var missing = new List<string>(); ;)
        {
            try
            {
                return await TryReplaceAsync(along, 0, cancellationToken).ConfigureAwait(false);
            }
            catch (TransactionFailedException failure) when (
                failure is { Reason: NoNodeException, Index: >= QueueClaim.OwnOperations, Path: { } path }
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
