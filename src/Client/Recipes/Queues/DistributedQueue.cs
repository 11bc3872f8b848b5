namespace Coordination.Client.Recipes;

/// <summary>A distributed queue. A consumer claims an element, and the element returns to the queue if the consumer
/// fails.</summary>
/// <remarks>Compatible with Curator's <c>DistributedQueue</c>, <c>DistributedPriorityQueue</c> and <c>DistributedDelayQueue</c>
/// with lock safety, if each znode contains a single element. Use only one of the three kinds of put in a queue: in order, by
/// priority, or with a delay. Each put can fail with a <see cref="QueueFullException"/>.</remarks>
public sealed class DistributedQueue
{
    private readonly QueueConsumer _consumer;
    private readonly BacklogLimit? _limit;
    private readonly CallBatcher<CancelCall, bool> _cancellations;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the elements; created as a container if it does not exist.</param>
    /// <param name="claimPath">The znode of the claims, which Curator calls the lock path; created as a container if it does not
    /// exist.</param>
    public DistributedQueue(ICoordinationClient client, string path, string claimPath)
        : this(client, path, claimPath, new DistributedQueueOptions())
    {
    }

    /// <inheritdoc cref="DistributedQueue(ICoordinationClient, string, string)"/>
    public DistributedQueue(ICoordinationClient client, string path, string claimPath, DistributedQueueOptions options)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        if (options is { SemaphorePath: not null, LimitPath: null })
            throw new ArgumentException($"{nameof(options.SemaphorePath)} needs {nameof(options.LimitPath)}", nameof(options));
        (Client, Options) = (client, options);
        Path = ChrootPath.ToServer(string.Empty, path);
        ClaimPath = ChrootPath.ToServer(string.Empty, claimPath);
        DeadLetters = new DeadLetters(client, path);
        Log = new SchedulingLog(options.Logger ?? RecipeLog.Of(client).Logger);
        _consumer = new QueueConsumer(this);
        _cancellations = new((calls, token) => new ElementCancellation(client, Path, calls).RunAsync(token));
        _limit = options.MaxBacklog is { } max ? new BacklogLimit(client, Path, max) : null;
    }

    /// <summary>The elements that have used up their attempts, or have failed permanently.</summary>
    public DeadLetters DeadLetters { get; }

    internal ICoordinationClient Client { get; }

    internal string Path { get; }

    internal string ClaimPath { get; }

    internal DistributedQueueOptions Options { get; }

    internal SchedulingLog Log { get; }

    internal TimeProvider Time => Options.TimeProvider ?? Client.TimeProvider;

    /// <summary>Adds an element at the end.</summary>
    /// <returns>The <see cref="QueueItem.Id"/> of the element.</returns>
    /// <exception cref="ConnectionLossException">The element may have been added; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<Guid> PutAsync(ReadOnlyMemory<byte> element, CancellationToken cancellationToken = default) =>
        PutAsync(ElementName.Prefix, element, cancellationToken);

    /// <summary>Adds elements at the end in one transaction, together with other operations.</summary>
    /// <param name="elements">The elements, in order.</param>
    /// <param name="along">The other operations, such as a check of a lock. The elements are added to the transaction, so do not
    /// commit it again.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The <see cref="QueueItem.Id"/> of each element. Apache ZooKeeper before 3.9 does not report them, so the client
    /// reads an element afterwards. If that fails, or if all elements are completed by then, the ids are empty.</returns>
    /// <exception cref="TransactionFailedException">Another operation was rejected. Nothing was added.</exception>
    /// <exception cref="ConnectionLossException">The transaction may have been applied. Its other operations can record
    /// that.</exception>
    public async ValueTask<IReadOnlyList<Guid>> PutAllAsync(
        IEnumerable<ReadOnlyMemory<byte>> elements, Transaction along, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(elements);
        ArgumentNullException.ThrowIfNull(along);
        var client = along.Client;
        int first = along.Count;
        // If the other operations create the queue, its ACL cannot be read yet.
        var ofQueue = along.Operations.LastOrDefault(operation => operation.Path == Path && operation.Options is not null)?.Options;
        var options = CreateOptions.PersistentSequential with { Acl = ofQueue?.Acl ?? AclDefaults.Unset, NeedsStat = true };
        foreach (var element in elements)
            along.Create($"{Path}/{ElementName.Prefix}", Encode(element), options);
        int firstInheriting = ofQueue is null ? first : along.Count;
        IReadOnlyList<TransactionResult> results = [];
        await AddAsync(
            along.Count - first,
            async () => results = await RecipeCreate.CommitAsync(along, cancellationToken, firstInheriting).ConfigureAwait(false),
            failure => failure is TransactionFailedException { Reason: NoNodeException } failed && failed.Index >= first,
            cancellationToken).ConfigureAwait(false);
        return await ElementId.OfAllAsync(client, [.. results.Skip(first).Cast<CreateResult>()], cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Adds an element after all elements with the same or a lower priority value.</summary>
    /// <param name="element">The element.</param>
    /// <param name="priority">The priority. Elements with the lowest value are taken first.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The <see cref="QueueItem.Id"/> of the element.</returns>
    /// <exception cref="ConnectionLossException">The element may have been added; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<Guid> PutWithPriorityAsync(
        ReadOnlyMemory<byte> element, int priority, CancellationToken cancellationToken = default) =>
        PutAsync(ElementName.Prefix + ElementName.Priority(priority), element, cancellationToken);

    /// <summary>Adds an element that cannot be taken before a certain time.</summary>
    /// <param name="element">The element.</param>
    /// <param name="notBefore">The time, with a resolution of milliseconds. The consumer's clock
    /// applies.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The <see cref="QueueItem.Id"/> of the element.</returns>
    /// <exception cref="ConnectionLossException">The element may have been added; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<Guid> PutDelayedAsync(
        ReadOnlyMemory<byte> element, DateTimeOffset notBefore, CancellationToken cancellationToken = default) =>
        PutAsync(ElementName.Delayed(notBefore), element, cancellationToken);

    /// <summary>Removes an element from the queue. If an attempt is running, its token is cancelled within about a second, and its
    /// completion writes nothing.</summary>
    /// <remarks>The call lists the names of all elements. If the element is not in the queue, it also reads each Stat.
    /// Concurrent calls share that work, so start many cancellations before you await them.</remarks>
    /// <param name="id">The id that the element's put has returned.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if the element is not in the queue, for example because it is completed or a dead letter.</returns>
    /// <exception cref="ArgumentException">The id is empty.</exception>
    /// <exception cref="ConnectionLossException">The element may have been removed. The call can be repeated.</exception>
    /// <exception cref="TimeoutException">The element has failed again before each of 20 attempts to remove it.</exception>
    public Task<bool> CancelAsync(Guid id, CancellationToken cancellationToken = default) => id == Guid.Empty
        ? throw new ArgumentException("the id is empty", nameof(id))
        : _cancellations.CallAsync(new CancelCall(id), cancellationToken).AsTask();

    /// <summary>Claims the next element. Waits as long as necessary, across lost connections and ended sessions.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public Task<QueueItem> TakeAsync(CancellationToken cancellationToken = default) => _consumer.TakeAsync(cancellationToken);

    /// <summary>Takes and processes one element after the other until it is cancelled. Call it several times to process several at
    /// once.</summary>
    /// <param name="work">Processes an element. If it returns before its token is cancelled, or after
    /// <see cref="QueueItem.MarkComplete"/>, the element is completed. Otherwise the attempt has failed, unless the consumer stops.
    /// The token is cancelled with <see cref="QueueItem.LostToken"/>, by the time limit, and by
    /// <paramref name="cancellationToken"/>.</param>
    /// <param name="cancellationToken">Stops the consumer. The call waits for the running work, and up to 5 seconds for the
    /// servers.</param>
    /// <exception cref="InvalidOperationException"><see cref="DistributedQueueOptions.MaxAttempts"/> is null, so an
    /// element that always fails would block the queue.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    /// <exception cref="AccessDeniedException">The client must not use the queue.</exception>
    public Task RunAsync(Func<QueueItem, CancellationToken, Task> work, CancellationToken cancellationToken) =>
        RunAsync(work, CancellationToken.None, cancellationToken);

    /// <inheritdoc cref="RunAsync(Func{QueueItem, CancellationToken, Task}, CancellationToken)"/>
    /// <param name="work">Processes an element, as in the other overload.</param>
    /// <param name="stoppingToken">Stops the consumer, but lets the running work finish.</param>
    /// <param name="cancellationToken">Stops the consumer, and cancels the running work.</param>
    public async Task RunAsync(
        Func<QueueItem, CancellationToken, Task> work, CancellationToken stoppingToken, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        var worker = new QueueWorker(this, item => new ElementWork(token => work(item, token)), stoppingToken, cancellationToken);
        await worker.RunAsync().ConfigureAwait(false);
    }

    /// <exception cref="ArgumentException">The queue counts attempts, and the element is too large for that.</exception>
    internal byte[] Encode(ReadOnlyMemory<byte> element) =>
        Options.MaxAttempts is null || element.Length <= QueueElement.MaxMovable ? QueueElement.Encode(element.Span)
        : throw new ArgumentException(
            FormattableString.Invariant(
                $"the element has {element.Length} bytes, but a queue with MaxAttempts takes up to {QueueElement.MaxMovable}"),
            nameof(element));

    internal async Task EnsureAsync(CancellationToken cancellationToken)
    {
        await RecipeCreate.EnsurePathAsync(Client, Path, CreateOptions.Container, cancellationToken).ConfigureAwait(false);
        await RecipeCreate.EnsurePathAsync(Client, ClaimPath, CreateOptions.Container, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<Guid> PutAsync(string prefix, ReadOnlyMemory<byte> element, CancellationToken cancellationToken)
    {
        byte[] encoded = Encode(element);
        Guid id = default;
        await AddAsync(1, CreateAsync, static failure => failure is NoNodeException, cancellationToken).ConfigureAwait(false);
        return id;

        async Task CreateAsync()
        {
            var created = await RecipeCreate.CreateAsync(
                Client, $"{Path}/{prefix}", encoded, CreateOptions.PersistentSequential, cancellationToken).ConfigureAwait(false);
            id = ElementId.Of(Client, created.Path, created.Stat);
        }
    }

    private Task AddAsync(
        int count, Func<Task> add, Func<CoordinationException, bool> isQueueMissing, CancellationToken cancellationToken)
    {
        return _limit is null ? AddToQueueAsync() : _limit.RunAsync(count, AddToQueueAsync, cancellationToken);

        async Task AddToQueueAsync()
        {
            for (int missing = 0; ; missing++)
            {
                await Retry.DelayAsync(Client, missing, cancellationToken).ConfigureAwait(false);
                try
                {
                    await add().ConfigureAwait(false);
                    return;
                }
                catch (CoordinationException failure) when (missing < Retry.MaxMissing && isQueueMissing(failure))
                {
                    await EnsureAsync(cancellationToken).ConfigureAwait(false);
                }
            }
        }
    }
}
