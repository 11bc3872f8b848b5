namespace Coordination.Engine.Watches;

/// <summary>Events that are sent after their entry is applied, in chunks and in order, so that readers do not wait for all of
/// them.</summary>
/// <remarks>Guarded by the <see cref="WatchTable"/>.</remarks>
internal sealed class DeferredEvents
{
    /// <summary>How many watchers of one path are notified at once. An event with more watchers is deferred, and so are all
    /// that follow.</summary>
    public const int MaxAtOnce = 256;

    private readonly Queue<IDeferredEvent> _events = new();

    private interface IDeferredEvent
    {
        /// <summary>Notifies up to <paramref name="max"/> watchers, and subtracts them from it. Returns whether all are
        /// notified.</summary>
        bool TryDispatch(ref int max);
    }

    /// <summary>Whether new events are deferred.</summary>
    public bool IsDeferring { get; private set; }

    /// <summary>Defers all events until <see cref="TryDispatch"/> has sent the last one.</summary>
    public void Begin() => IsDeferring = true;

    /// <summary>Defers an event.</summary>
    /// <param name="delivery">The event.</param>
    /// <param name="recipients">Enumerated when all earlier events are sent.</param>
    /// <param name="notify">Sends the event to one recipient.</param>
    public void Add<T>(EventDelivery delivery, IEnumerable<T> recipients, Action<EventDelivery, T> notify)
    {
        IsDeferring = true;
        _events.Enqueue(new DeferredEvent<T>(delivery, recipients.GetEnumerator(), notify));
    }

    /// <summary>Notifies up to <paramref name="max"/> watchers. Returns whether all events are sent.</summary>
    public bool TryDispatch(int max)
    {
        while (max > 0 && _events.TryPeek(out var next))
        {
            if (next.TryDispatch(ref max))
                _events.Dequeue();
        }
        if (_events.Count > 0)
            return false;
        IsDeferring = false;
        // Releases the memory after an unusually large entry.
        if (_events.Capacity > MaxAtOnce)
            _events.TrimExcess();
        return true;
    }

    private sealed class DeferredEvent<T>(EventDelivery delivery, IEnumerator<T> recipients, Action<EventDelivery, T> notify)
        : IDeferredEvent
    {
        public bool TryDispatch(ref int max)
        {
            delivery.Begin();
            int before = max;
            while (max > 0 && recipients.MoveNext())
            {
                notify(delivery, recipients.Current);
                max--;
            }
            bool isComplete = max > 0;
            // An event of a feed without idle cursors is work, too.
            max = Math.Min(max, before - 1);
            return isComplete;
        }
    }
}
