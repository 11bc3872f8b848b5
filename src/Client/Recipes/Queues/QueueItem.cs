namespace Coordination.Client.Recipes;

/// <summary>An element that was claimed from a queue.</summary>
/// <remarks>Complete it after processing, which removes it from the queue. Disposing an item that was not completed returns it to
/// the queue, and so does the end of the session. Both count as a failure for
/// <see cref="DistributedQueueOptions.MaxAttempts"/>.</remarks>
public sealed class QueueItem : IAsyncDisposable
{
    // The check and the deletion of the claim, and of the element.
    private const int OwnOperations = 4;

    private readonly DistributedQueue _queue;
    private readonly QueueClaim _claim;
    private readonly ReadOnlyMemory<byte> _encoded;
    private readonly List<(string Path, byte[] Data)> _successors = [];

    // Two deletions at the same time could both find the claim, and the second would delete that of the next consumer.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private bool _isCompleted;
    private bool _isFinished;

    internal QueueItem(
        DistributedQueue queue, QueueClaim claim, ReadOnlyMemory<byte> encoded, ReadOnlyMemory<byte> data, int attempt)
    {
        (_queue, _claim, _encoded) = (queue, claim, encoded);
        (Data, Attempt) = (data, attempt);
    }

    /// <summary>The data of the element.</summary>
    public ReadOnlyMemory<byte> Data { get; }

    /// <summary>The number of this attempt, starting at 1. It is always 1 without
    /// <see cref="DistributedQueueOptions.MaxAttempts"/>.</summary>
    public int Attempt { get; }

    /// <summary>A number that grows with each claim. Store it with the results, and reject writes with a lower one.</summary>
    public long FencingToken => _claim.FencingToken;

    /// <summary>Cancelled when the claim is lost with the session. Another consumer may then process the element.</summary>
    public CancellationToken LostToken => _claim.Session.Ended;

    internal ClientSession Session => _claim.Session;

    private ICoordinationClient Client => _queue.Client;

    /// <summary>Adds an element at the end of a queue if this one is completed, in the same transaction. The limit of that queue's
    /// backlog does not apply, so that a full queue cannot stop its own consumers.</summary>
    /// <param name="queue">A queue with the same client.</param>
    /// <param name="element">The element. All successors together must fit into one request.</param>
    /// <exception cref="ArgumentException">The queue has another client, or the element is too large for it.</exception>
    /// <exception cref="InvalidOperationException">The item was completed or returned.</exception>
    public void AddSuccessor(DistributedQueue queue, ReadOnlyMemory<byte> element)
    {
        ArgumentNullException.ThrowIfNull(queue);
        if (queue.Client != Client)
            throw new ArgumentException($"the queue {queue.Path} has another client than {_queue.Path}", nameof(queue));
        if (Volatile.Read(ref _isFinished))
            throw new InvalidOperationException("the item was completed or returned already");
        lock (_successors)
            _successors.Add(($"{queue.Path}/{ElementName.Prefix}", queue.Encode(element)));
    }

    /// <summary>Removes the element from the queue, and adds its successors. If a response is lost, the request is repeated until
    /// the outcome is known.</summary>
    /// <returns>False if the claim was lost or the item was disposed, and another consumer may process the element.</returns>
    /// <exception cref="CoordinationException">The servers have rejected the request for about 20 seconds, or permanently. The
    /// claim exists as long as the session, so the call can be repeated.</exception>
    public async ValueTask<bool> CompleteAsync(CancellationToken cancellationToken = default)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (!_isFinished)
                _isCompleted = await ReplaceAsync(AddSuccessors, cancellationToken).ConfigureAwait(false);
            _isFinished = true;
            return _isCompleted;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the element to the queue after a failure. With <see cref="DistributedQueueOptions.MaxAttempts"/>, it waits
    /// for its retry, or becomes a dead letter.</summary>
    /// <param name="reason">Why it has failed. A dead letter keeps the first 500 characters.</param>
    public ValueTask FailAsync(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        var options = _queue.Options;
        return ReturnAsync(() => Attempt >= options.MaxAttempts
            ? BuryAsync(reason)
            : RetryAsync(SchedulingRules.Backoff(options.RetryDelay, options.MaxRetryDelay, Attempt), Attempt));
    }

    /// <summary>Returns the element to the queue without counting the attempt, as when the consumer stops.</summary>
    public ValueTask ReleaseAsync() => ReturnAsync(() => RetryAsync(TimeSpan.Zero, Attempt - 1));

    /// <summary>Returns the element to the queue as <see cref="FailAsync"/> does, unless it was completed.</summary>
    public ValueTask DisposeAsync() => FailAsync("its consumer has not completed it");

    /// <summary>Moves the element to the dead letters.</summary>
    internal async Task BuryAsync(string reason)
    {
        var cause = new DeadLetterCause(ElementName.PriorityOf(_claim.Name), Attempt, SchedulingRules.Shorten(reason));
        string path = _queue.DeadLetters.PathOf(FencingToken);
        if (await ReplaceAsync(transaction => DeadLetters.Add(transaction, path, _encoded, cause), default).ConfigureAwait(false))
            _queue.Log.ElementIsDead(_queue.Path, path, cause.Reason);
    }

    private Task<bool> RetryAsync(TimeSpan delay, int attempts)
    {
        string path = $"{_queue.Path}/{ElementName.Retry(_claim.Name, Client.TimeProvider.GetUtcNow() + delay, attempts)}";
        return ReplaceAsync(transaction => transaction.Create(path, _encoded, CreateOptions.PersistentSequential), default);
    }

    private async ValueTask ReturnAsync(Func<Task> move)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        bool wasFinished = _isFinished;
        _isFinished = true;
        _turn.Release();
        if (wasFinished)
            return;
        if (_queue.Options.MaxAttempts is not null)
        {
            try
            {
                await move().ConfigureAwait(false);
                return;
            }
            catch (CoordinationException exception)
            {
                // The element stays in its place, and its attempt is counted.
                _queue.Log.ElementNotMoved(_queue.Path, exception.Message);
            }
            catch (ObjectDisposedException)
            {
                // The session has ended with the client.
            }
        }
        await _claim.ReleaseAsync().ConfigureAwait(false);
    }

    private void AddSuccessors(Transaction transaction)
    {
        lock (_successors)
        {
            foreach (var (path, data) in _successors)
                transaction.Create(path, data, CreateOptions.PersistentSequential);
        }
    }

    private async Task<bool> ReplaceAsync(Action<Transaction> along, CancellationToken cancellationToken)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, LostToken);
        try
        {
            return await Attempts.RunAsync(Client, () => AttemptAsync(along, linked.Token), linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (LockLostException)
        {
            // Another client has deleted the element without a claim.
            await _claim.ReleaseAsync().ConfigureAwait(false);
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
                return await _claim.TryDeleteAsync(along, cancellationToken).ConfigureAwait(false) || (_claim.MayBeDeleted
                    && !await _claim.HasElementAsync(cancellationToken).ConfigureAwait(false)
                    && _claim.Session.End == SessionEnd.None);
            }
            catch (TransactionFailedException failure) when (
                failure is { Reason: NoNodeException, Index: >= OwnOperations, Path: { } path }
                && missing.Count(other => other == path) < Retry.MaxMissing)
            {
                missing.Add(path);
                await Client.EnsurePathAsync(path[..path.LastIndexOf('/')], CreateOptions.Container, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }
}
