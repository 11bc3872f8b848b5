namespace Coordination.Client.Recipes;

/// <summary>An element that was claimed from a queue.</summary>
/// <remarks>Complete it after processing, which removes it from the queue. Disposing an item that was not completed returns it to
/// the queue, and so does the end of the session. Both count as a failure for
/// <see cref="DistributedQueueOptions.MaxAttempts"/>.</remarks>
public sealed class QueueItem : IAsyncDisposable
{
    private readonly List<(string Path, byte[] Data)> _successors = [];
    private readonly Transaction _operations = new();

    // Two deletions at the same time could both find the claim, and the second would delete that of the next consumer.
    private readonly SemaphoreSlim _gate = new(1, 1);
    private volatile Ending _ending;
    private volatile bool _isMarkedComplete;

    /// <summary>Creates an item that belongs to no queue, for a test of a worker. Its methods send no requests.</summary>
    /// <param name="data">The data of the element.</param>
    public QueueItem(ReadOnlyMemory<byte> data = default) => Data = data;

    private enum Ending
    {
        None,
        Completed,
        Dead,

        /// <summary>The element was returned, or its claim was lost.</summary>
        Returned,
    }

    /// <summary>Identifies the element in all its attempts, as a dead letter, and after it was put back. Store it with the result
    /// to detect repeated work.</summary>
    public Guid Id { get; init; } = Guid.CreateVersion7();

    /// <summary>The data of the element.</summary>
    public ReadOnlyMemory<byte> Data { get; }

    /// <summary>The number of this attempt, starting at 1. It is always 1 if
    /// <see cref="DistributedQueueOptions.MaxAttempts"/> is null.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>A number that grows with each claim. For one <see cref="Id"/>, a lower one belongs to an earlier
    /// attempt.</summary>
    public long FencingToken { get; init; } = 1;

    /// <summary>Cancelled when the claim is lost with the session, or the lease of <see cref="DistributedQueueOptions.LimitPath"/>
    /// is lost. Another consumer may then process the element. It is also cancelled within about a second if the element is
    /// cancelled, or if another client deletes the claim or the queue.</summary>
    public CancellationToken LostToken { get; init; }

    /// <summary>Takes operations that are applied together with the completion of the element, or not at all. Do not commit it
    /// yourself. If one of them fails, nothing is written, and the attempt has failed.</summary>
    /// <exception cref="InvalidOperationException">The item was completed or returned.</exception>
    public Transaction Transaction
    {
        get
        {
            ThrowIfFinished();
            return _operations;
        }
    }

    /// <summary>Null for the item of a test.</summary>
    internal ClaimedElement? Element { get; init; }

    /// <summary>The lease of the queue's limit, which ends with the claim; null if the queue has no limit.</summary>
    internal LockHandle? Lease { get; init; }

    /// <summary>Null for the item of a test.</summary>
    internal ClaimWatch? Watch { get; init; }

    internal ClientSession Session => Element!.Session;

    /// <summary>Whether the claim is lost. The end of the session cancels <see cref="LostToken"/> only a moment later.</summary>
    internal bool IsLost => LostToken.IsCancellationRequested || Session.End != SessionEnd.None;

    internal bool IsMarkedComplete => _isMarkedComplete || _ending is Ending.Completed or Ending.Dead;

    /// <summary>Declares that the work is complete, so that a worker completes the element even if the work returns after its token
    /// was cancelled. Call it after the last step of work that should not be repeated. An exception still counts.</summary>
    public void MarkComplete() => _isMarkedComplete = true;

    /// <summary>Adds an element at the end of a queue if this one is completed, in the same transaction. In the same queue, it has
    /// the priority of this element. The limit of the queue's backlog does not apply, so that a full queue cannot stop its own
    /// consumers.</summary>
    /// <param name="queue">A queue with the same client.</param>
    /// <param name="element">The element. All successors together must fit into one request.</param>
    /// <exception cref="ArgumentException">The queue has another client, or the element is too large for it.</exception>
    /// <exception cref="InvalidOperationException">The item was completed or returned.</exception>
    public void AddSuccessor(DistributedQueue queue, ReadOnlyMemory<byte> element)
    {
        ArgumentNullException.ThrowIfNull(queue);
        Add(queue, element, queue.Path == Element?.Queue.Path ? Element.Priority : "");
    }

    /// <inheritdoc cref="AddSuccessor(DistributedQueue, ReadOnlyMemory{byte})"/>
    public void AddSuccessor<T>(DistributedQueue<T> queue, T element)
    {
        ArgumentNullException.ThrowIfNull(queue);
        AddSuccessor(queue.Untyped, queue.Encode(element));
    }

    /// <summary>Adds a successor as <see cref="AddSuccessor(DistributedQueue, ReadOnlyMemory{byte})"/> does, but with its own
    /// priority.</summary>
    /// <param name="queue">A queue with the same client, which is filled by priority.</param>
    /// <param name="element">The element.</param>
    /// <param name="priority">The priority. Elements with the lowest value are taken first.</param>
    public void AddSuccessorWithPriority(DistributedQueue queue, ReadOnlyMemory<byte> element, int priority)
    {
        ArgumentNullException.ThrowIfNull(queue);
        Add(queue, element, ElementName.Priority(priority));
    }

    /// <inheritdoc cref="AddSuccessorWithPriority(DistributedQueue, ReadOnlyMemory{byte}, int)"/>
    public void AddSuccessorWithPriority<T>(DistributedQueue<T> queue, T element, int priority)
    {
        ArgumentNullException.ThrowIfNull(queue);
        AddSuccessorWithPriority(queue.Untyped, queue.Encode(element), priority);
    }

    /// <summary>Removes the operations of <see cref="Transaction"/> and the successors. After a conflict in
    /// <see cref="CompleteAsync"/>, a worker can so build both again without repeating its work.</summary>
    /// <exception cref="InvalidOperationException">The item was completed or returned.</exception>
    public void ResetTransaction()
    {
        ThrowIfFinished();
        _operations.Clear();
        lock (_successors)
            _successors.Clear();
    }

    /// <summary>Removes the element from the queue, applies its <see cref="Transaction"/>, and adds its successors. If a response
    /// is lost, the request is repeated until the outcome is known.</summary>
    /// <returns>False if the claim was lost or the item was disposed, and another consumer may process the element.</returns>
    /// <exception cref="TransactionFailedException">An operation of <see cref="Transaction"/> was rejected. Nothing was written,
    /// and the element is still claimed.</exception>
    /// <exception cref="CoordinationException">The servers have rejected the request for about 20 seconds, or permanently. The
    /// claim exists as long as the session, so the call can be repeated.</exception>
    public ValueTask<bool> CompleteAsync(CancellationToken cancellationToken = default) =>
        EndAsync(Ending.Completed, element => element.CompleteAsync(CreateCompletion(), cancellationToken), cancellationToken);

    /// <summary>Makes the element a dead letter at once, because no further attempt can succeed. <see cref="Transaction"/> and the
    /// successors are dropped. A worker returns after this call.</summary>
    /// <param name="reason">Why it has failed. The dead letter keeps the first 500 characters.</param>
    /// <param name="along">Operations that are applied together with the move, or not at all; null for none. Do not commit the
    /// transaction yourself.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the claim was lost, or the item was completed or returned. Nothing was written then.</returns>
    /// <exception cref="ArgumentException">The transaction has another client than the queue.</exception>
    /// <exception cref="TransactionFailedException">An operation was rejected. Nothing was written, and the element is still
    /// claimed.</exception>
    /// <exception cref="CoordinationException">As for <see cref="CompleteAsync"/>.</exception>
    public ValueTask<bool> FailPermanentlyAsync(
        string reason, Transaction? along = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(reason);
        bool isForeign = along is not null && along != _operations && Element is not null && along.Client != Element.Queue.Client;
        return isForeign
            ? throw new ArgumentException($"the transaction has another client than {Element!.Queue.Path}", nameof(along))
            : EndAsync(Ending.Dead, element => element.BuryAsync(reason, along, cancellationToken), cancellationToken);
    }

    /// <summary>Returns the element to the queue after a failure. With <see cref="DistributedQueueOptions.MaxAttempts"/>, it waits
    /// for its retry, or becomes a dead letter.</summary>
    /// <param name="reason">Why it has failed. A dead letter keeps the first 500 characters.</param>
    public ValueTask FailAsync(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return ReturnAsync(element => element.FailAsync(reason));
    }

    /// <summary>Returns the element to the queue without counting the attempt, as when the consumer stops.</summary>
    public ValueTask ReleaseAsync() => ReturnAsync(static element => element.ReleaseAsync());

    /// <summary>Returns the element to the queue as <see cref="FailAsync"/> does, unless it was completed.</summary>
    public ValueTask DisposeAsync() => FailAsync("its consumer has not completed it");

    private void Add(DistributedQueue queue, ReadOnlyMemory<byte> element, string priority)
    {
        if (Element is not null && queue.Client != Element.Queue.Client)
            throw new ArgumentException($"the queue {queue.Path} has another client than {Element.Queue.Path}", nameof(queue));
        ThrowIfFinished();
        lock (_successors)
            _successors.Add(($"{queue.Path}/{ElementName.Prefix}{priority}", queue.Encode(element)));
    }

    /// <summary>Makes an attempt to end the claim. After an exception, the item can be used again.</summary>
    private async ValueTask<bool> EndAsync(
        Ending ending, Func<ClaimedElement, Task<bool>> write, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_ending != Ending.None)
                return _ending == ending;
            Watch?.Pause();
            bool isWritten = Element is null || await write(Element).ConfigureAwait(false);
            _ending = isWritten ? ending : Ending.Returned;
            Watch?.Dispose();
            ReleaseLease();
            return isWritten;
        }
        catch
        {
            Watch?.Resume();
            throw;
        }
        finally
        {
            _gate.Release();
        }
    }

    private async ValueTask ReturnAsync(Func<ClaimedElement, Task> move)
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        bool wasFinished = _ending != Ending.None;
        if (!wasFinished)
            _ending = Ending.Returned;
        _gate.Release();
        if (wasFinished || Element is null)
            return;
        Watch?.Dispose();
        try
        {
            await move(Element).ConfigureAwait(false);
        }
        finally
        {
            ReleaseLease();
        }
    }

    // The next take of this client follows the deletion without waiting for it, because requests keep their order.
    private void ReleaseLease()
    {
        if (Lease is not null)
            EphemeralNode.Abandon(Lease.DisposeAsync().AsTask());
    }

    private Completion CreateCompletion()
    {
        lock (_successors)
            return new Completion(_operations, [.. _successors]);
    }

    private void ThrowIfFinished()
    {
        if (_ending != Ending.None)
            throw new InvalidOperationException("the item was completed or returned already");
    }
}
