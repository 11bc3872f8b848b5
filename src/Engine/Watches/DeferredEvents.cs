namespace Coordination.Engine.Watches;

/// <summary>Events that are sent after their entry is applied, in chunks and in order, so that readers do not wait for all of
/// them.</summary>
/// <remarks>Guarded by the <see cref="WatchTable"/>.</remarks>
internal sealed class DeferredEvents
{
    /// <summary>How many watchers of one path are notified at once. An event with more watchers is deferred, and so are all
    /// that follow.</summary>
    public const int MaxAtOnce = 256;

    // Structs, because one entry can defer millions of events, and the collector would copy each object twice.
    private readonly Queue<DeferredEvent> _events = new();
    // The recipients that the first event has yet to reach; null before it begins.
    private IEnumerator<object>? _recipients;

    /// <summary>Whether new events are deferred.</summary>
    public bool IsDeferring { get; private set; }

    /// <summary>Defers all events until <see cref="TryDispatch"/> has sent the last one.</summary>
    public void Begin() => IsDeferring = true;

    public void Add(in EventDelivery delivery, Watcher watcher) => Add(new DeferredEvent(delivery, watcher, default));

    public void Add(in EventDelivery delivery, EventFeed feed) => Add(new DeferredEvent(delivery, feed, default));

    /// <summary>Defers an event for watchers that each lose a one-shot watch.</summary>
    public void Add(in EventDelivery delivery, HashSet<Watcher> watchers, WatchedPath watch) =>
        Add(new DeferredEvent(delivery, watchers, watch));

    /// <summary>Notifies up to <paramref name="max"/> watchers. Returns whether all events are sent.</summary>
    public bool TryDispatch(int max)
    {
        while (max > 0 && _events.TryPeek(out var next))
        {
            int notified = Dispatch(next, max);
            if (notified < max)
            {
                _events.Dequeue();
                _recipients = null;
            }
            // An event of a feed without idle cursors is work, too.
            max -= Math.Max(1, notified);
        }
        if (_events.Count > 0)
            return false;
        IsDeferring = false;
        // Releases the memory after an unusually large entry.
        if (_events.Capacity > MaxAtOnce)
            _events.TrimExcess();
        return true;
    }

    // Active cursors read an event as soon as it is appended. So it is appended only when its turn has come.
    private static IEnumerable<object> ListRecipients(in DeferredEvent deferred) => deferred.Recipients switch
    {
        EventFeed feed => feed.Append(deferred.Delivery.Shared),
        HashSet<Watcher> watchers => watchers,
        var watcher => [watcher],
    };

    private void Add(in DeferredEvent deferred)
    {
        IsDeferring = true;
        _events.Enqueue(deferred);
    }

    // Returns the number of notified watchers.
    private int Dispatch(in DeferredEvent deferred, int max)
    {
        var delivery = deferred.Delivery.Begin();
        _recipients ??= ListRecipients(deferred).GetEnumerator();
        int notified = 0;
        for (; notified < max && _recipients.MoveNext(); notified++)
        {
            if (_recipients.Current is EventFeed.Cursor cursor)
                delivery.Pass(cursor);
            else if (deferred.Recipients is Watcher only)
                delivery.Notify(only);
            else
                delivery.NotifyOnce((Watcher)_recipients.Current, deferred.Watch);
        }
        return notified;
    }

    private readonly record struct DeferredEvent(EventDelivery Delivery, object Recipients, WatchedPath Watch);
}
