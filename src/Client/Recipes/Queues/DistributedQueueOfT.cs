using System.Text.Json.Serialization.Metadata;
using Coordination.Client.Diagnostics;

namespace Coordination.Client.Recipes;

/// <summary>A queue whose elements are objects, stored as JSON. The trace of a put continues in the work on its element.</summary>
/// <remarks>An element that cannot be read as <typeparamref name="T"/> is retried like any failure. Elements cannot be
/// null.</remarks>
/// <typeparam name="T">The type of the elements.</typeparam>
public sealed class DistributedQueue<T>
{
    private readonly JsonTypeInfo<T> _type;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="queue">The queue that stores the elements, with its options.</param>
    /// <param name="typeInfo">The JSON contract, usually from a <c>JsonSerializerContext</c>.</param>
    public DistributedQueue(DistributedQueue queue, JsonTypeInfo<T> typeInfo)
    {
        ArgumentNullException.ThrowIfNull(queue);
        ArgumentNullException.ThrowIfNull(typeInfo);
        Untyped = queue;
        _type = typeInfo;
    }

    /// <inheritdoc cref="DistributedQueue.DeadLetters"/>
    public DeadLetters DeadLetters => Untyped.DeadLetters;

    internal DistributedQueue Untyped { get; }

    /// <inheritdoc cref="DistributedQueue.PutAsync(ReadOnlyMemory{byte}, CancellationToken)"/>
    public ValueTask<Guid> PutAsync(T element, CancellationToken cancellationToken = default) =>
        TraceAsync(() => Untyped.PutAsync(Encode(element), cancellationToken));

    /// <inheritdoc cref="DistributedQueue.PutAllAsync"/>
    public ValueTask<IReadOnlyList<Guid>> PutAllAsync(
        IEnumerable<T> elements, Transaction along, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(elements);
        return TraceAsync(() => Untyped.PutAllAsync([.. elements.Select(Encode)], along, cancellationToken));
    }

    /// <inheritdoc cref="DistributedQueue.PutWithPriorityAsync"/>
    public ValueTask<Guid> PutWithPriorityAsync(T element, int priority, CancellationToken cancellationToken = default) =>
        TraceAsync(() => Untyped.PutWithPriorityAsync(Encode(element), priority, cancellationToken));

    /// <inheritdoc cref="DistributedQueue.PutDelayedAsync"/>
    public ValueTask<Guid> PutDelayedAsync(T element, DateTimeOffset notBefore, CancellationToken cancellationToken = default) =>
        TraceAsync(() => Untyped.PutDelayedAsync(Encode(element), notBefore, cancellationToken));

    /// <inheritdoc cref="DistributedQueue.CancelAsync"/>
    public Task<bool> CancelAsync(Guid id, CancellationToken cancellationToken = default) =>
        Untyped.CancelAsync(id, cancellationToken);

    /// <inheritdoc cref="DistributedQueue.RunAsync(Func{QueueItem, CancellationToken, Task}, CancellationToken)"/>
    public Task RunAsync(Func<T, QueueItem, CancellationToken, Task> work, CancellationToken cancellationToken) =>
        RunAsync(work, CancellationToken.None, cancellationToken);

    /// <inheritdoc
    ///     cref="DistributedQueue.RunAsync(Func{QueueItem, CancellationToken, Task}, CancellationToken, CancellationToken)"/>
    public async Task RunAsync(
        Func<T, QueueItem, CancellationToken, Task> work, CancellationToken stoppingToken, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(work);
        await new QueueWorker(Untyped, Read, stoppingToken, cancellationToken).RunAsync().ConfigureAwait(false);

        ElementWork Read(QueueItem item)
        {
            var (element, parent) = TypedElement.Decode(item.Data.Span, _type);
            return new ElementWork(token => work(element, item, token), parent);
        }
    }

    internal ReadOnlyMemory<byte> Encode(T element) => TypedElement.Encode(element, _type);

    private async ValueTask<TResult> TraceAsync<TResult>(Func<ValueTask<TResult>> put)
    {
        using var activity = QueueDiagnostics.StartPut(Untyped.Path);
        try
        {
            return await put().ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            WorkActivity.Fail(activity, exception);
            throw;
        }
    }
}
