using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>The transactions that end a claim: they replace its element by successors, a retry or a dead letter.</summary>
internal sealed class ClaimedElement(DistributedQueue queue, QueueClaim claim, Znode znode, int attempt)
{
    private readonly ICoordinationClient _client = queue.Client;
    private readonly Guid _id = ElementName.IdOf(claim.Name) ?? ElementId.Of(queue.Client, claim.ElementPath, znode.Stat);

    internal DistributedQueue Queue => queue;

    internal ClientSession Session => claim.Session;

    /// <summary>False if the element returns to its place after a failure, because the queue or the permissions allow no more.
    /// </summary>
    internal bool IsCounted { get; init; } = true;

    /// <summary>The part of the element's name for its priority; empty if it has none.</summary>
    internal string Priority => ElementName.PriorityOf(claim.Name);

    /// <exception cref="FormatException">The znode is not a single element.</exception>
    internal QueueItem ToItem(LockHandle? lease)
    {
        var data = QueueElement.Decode(znode.Data);
        var watch = new ClaimWatch(_client, claim, lease);
        return new QueueItem(data)
        {
            Element = this,
            Id = _id,
            Attempt = attempt,
            FencingToken = claim.FencingToken,
            Lease = lease,
            Watch = watch,
            LostToken = watch.LostToken,
        };
    }

    internal Task<bool> CompleteAsync(Completion completion, CancellationToken cancellationToken)
    {
        CheckSession(completion.Operations);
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
    /// <param name="reason">Why it has failed.</param>
    /// <param name="operations">The operations of the worker that are applied with the move; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async Task<bool> BuryAsync(
        string reason, Transaction? operations = null, CancellationToken cancellationToken = default)
    {
        operations ??= new Transaction();
        CheckSession(operations);
        var cause = new DeadLetterCause(Priority, attempt, SchedulingRules.Shorten(reason), _id);
        string path = queue.DeadLetters.PathOf(claim.FencingToken);
        bool isDead = await EndAsync("dead", token => TryMoveAsync(AddTo, operations.Count, token), cancellationToken)
            .ConfigureAwait(false);
        if (isDead)
            queue.Log.ElementIsDead(queue.Path, path, cause.Reason);
        return isDead;

        void AddTo(Transaction transaction)
        {
            transaction.AddAll(operations);
            DeadLetters.Add(transaction, path, znode.Data, cause);
        }
    }

    // A client has one session at a time, so the other one has ended, or the claim is lost.
    private void CheckSession(Transaction operations)
    {
        if (operations.RequiredSession is { } required && required != Session && Session.End == SessionEnd.None)
            throw new SessionExpiredException("multi", claim.ElementPath);
    }

    private Task<bool> RetryAsync(string outcome, TimeSpan delay, int attempts)
    {
        string name = ElementName.Retry(claim.Name, znode.Stat.Ctime, queue.Time.GetUtcNow() + delay, attempts, _id);
        return EndAsync(outcome, token => TryMoveAsync(AddTo, 0, token), CancellationToken.None);

        void AddTo(Transaction along) => along.Create($"{queue.Path}/{name}", znode.Data, CreateOptions.PersistentSequential);
    }

    private async Task ReturnAsync(Func<Task> move)
    {
        if (IsCounted)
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

    private async Task<bool> EndAsync(
        string outcome, Func<CancellationToken, Task<bool>> write, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, claim.Session.Ended);
        try
        {
            if (!await Attempts.RunAsync(_client, () => write(linked.Token), linked.Token).ConfigureAwait(false))
                return false;
            ClientMetrics.Of(_client).AttemptEnded(queue.Path, outcome);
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
        while (true)
        {
            try
            {
                return await TryReplaceAsync(completion.AddTo, completion.Operations.Count, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (TransactionFailedException failure) when (failure.Index >= QueueClaim.OwnOperations)
            {
                ThrowIfOfWorker(failure, completion.Operations.Count);
                if (!completion.TryAdapt(failure))
                    throw;
            }
        }
    }

    // The worker knows its operations by their indexes in its own transaction.
    private static void ThrowIfOfWorker(TransactionFailedException failure, int operationsOfWorker)
    {
        int index = failure.Index - QueueClaim.OwnOperations;
        if (index < operationsOfWorker)
            throw new TransactionFailedException(index, failure.Reason);
    }

    // If the claim has disappeared with the element while the session lives, an earlier attempt has succeeded.
    private async Task<bool> TryReplaceAsync(Action<Transaction> along, int plainOperations, CancellationToken cancellationToken) =>
        await claim.TryDeleteAsync(along, cancellationToken, plainOperations).ConfigureAwait(false) || (claim.MayBeDeleted
            && !await claim.HasElementAsync(cancellationToken).ConfigureAwait(false) && claim.Session.End == SessionEnd.None);

    private async Task<bool> TryMoveAsync(Action<Transaction> along, int operationsOfWorker, CancellationToken cancellationToken)
    {
        // The server deletes an empty container at any time, so each parent can be missing more than once.
        for (var missing = new List<string>(); ;)
        {
            try
            {
                return await TryReplaceAsync(along, operationsOfWorker, cancellationToken).ConfigureAwait(false);
            }
            catch (TransactionFailedException failure) when (failure.Index >= QueueClaim.OwnOperations)
            {
                ThrowIfOfWorker(failure, operationsOfWorker);
                if (failure is not { Reason: NoNodeException, Path: { } path }
                    || missing.Count(other => other == path) >= Retry.MaxMissing)
                {
                    throw;
                }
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
