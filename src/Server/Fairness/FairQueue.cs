using System.Diagnostics.CodeAnalysis;

namespace Coordination.Server.Fairness;

/// <summary>What a flow has received from a <see cref="FairQueue{T}"/>.</summary>
internal sealed class FairTag
{
    /// <summary>The virtual time at which the service that it was charged for ends.</summary>
    public long Finish { get; set; }
}

/// <summary>Serves the flow first that has received the least: start-time fair queuing.</summary>
/// <remarks>Deficit round robin forgets a flow that leaves the queue. But a connection leaves it after each grant, until a thread
/// has read its next requests. So the position of a flow is in its tag, and a flow that was absent may catch up by a credit.
/// The same credit puts a flow that has sent little before all busy ones. Not thread-safe.</remarks>
internal sealed class FairQueue<T>
{
    public const long Credit = 256 << 10;

    private readonly PriorityQueue<T, (long Start, long Order)> _items = new();
    // The virtual time: the latest start of an item that was served.
    private long _now = Credit;
    private long _order;

    public int Count => _items.Count;

    public void Enqueue(T item, FairTag tag) => _items.Enqueue(item, (StartOf(tag), _order++));

    public bool TryPeek([MaybeNullWhen(false)] out T item) => _items.TryPeek(out item, out _);

    public T Dequeue()
    {
        if (!_items.TryDequeue(out var item, out var key))
            throw new InvalidOperationException("the queue is empty");
        _now = Math.Max(_now, key.Start);
        return item;
    }

    public void Charge(FairTag tag, long cost) => tag.Finish = StartOf(tag) + cost;

    /// <summary>Charges a flow that is served without waiting. The virtual time follows it, so that a long time without competition
    /// is no debt.</summary>
    public void Serve(FairTag tag, long cost)
    {
        _now = Math.Max(_now, StartOf(tag) - Credit);
        Charge(tag, cost);
    }

    /// <summary>Whether a flow has received more than the one that was served last.</summary>
    public bool IsAhead(FairTag tag) => tag.Finish > _now;

    /// <summary>The virtual time at which the next service of a flow starts.</summary>
    public long StartOf(FairTag tag) => Math.Max(_now - Credit, tag.Finish);
}
