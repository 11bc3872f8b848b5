using Coordination.Protocol;

namespace Coordination.Engine.Watches;

/// <summary>Sends one event to its watchers.</summary>
/// <param name="watchEvent">The event.</param>
/// <param name="acl">The znode's ACL; null if everybody may read the znode.</param>
/// <param name="number">See <see cref="SharedEvent.Number"/>.</param>
/// <param name="events">Stores the event, if it has a watcher.</param>
/// <param name="deferred">Takes the events that cannot be sent now.</param>
internal readonly ref struct WatchDispatcher(
    WatchEvent watchEvent, Acl[]? acl, long number, SharedEvents events, DeferredEvents deferred)
{
    public WatchEvent Event { get; } = watchEvent;

    /// <summary>Whether the watchers have one-shot watches on the data, which exists sets.</summary>
    public bool IsForDataWatches { get; init; }

    /// <summary>Notifies the only watcher of a path.</summary>
    public void Dispatch(Watcher watcher)
    {
        var delivery = CreateDelivery();
        if (deferred.IsDeferring)
            deferred.Add(delivery, watcher);
        else
            delivery.Begin().Notify(watcher);
    }

    /// <summary>Notifies the watchers of a path, each of which loses a one-shot watch. The set must not change any more.</summary>
    public void Dispatch(HashSet<Watcher> watchers, WatchedPath watch)
    {
        var delivery = CreateDelivery();
        if (deferred.IsDeferring || watchers.Count > DeferredEvents.MaxAtOnce)
        {
            deferred.Add(delivery, watchers, watch);
            return;
        }
        delivery.Begin();
        foreach (var watcher in watchers)
            delivery.NotifyOnce(watcher, watch);
    }

    /// <summary>Notifies the watchers of a path whose watches stay set.</summary>
    public void Dispatch(EventFeed feed)
    {
        var delivery = CreateDelivery();
        if (deferred.IsDeferring || feed.IdleCount > DeferredEvents.MaxAtOnce)
        {
            deferred.Add(delivery, feed);
            return;
        }
        delivery.Begin();
        var cursors = feed.Append(delivery.Shared);
        for (int i = 0; i < cursors.Count; i++)
            delivery.Pass(cursors[i]);
    }

    private EventDelivery CreateDelivery() => new(events, events.Share(Event, acl, number), IsForDataWatches);
}

/// <summary>An event on its way to the watchers of one path.</summary>
/// <param name="Events">The events of the table.</param>
/// <param name="Shared">The event.</param>
/// <param name="IsForDataWatches">See <see cref="WatchDispatcher"/>.</param>
internal readonly record struct EventDelivery(SharedEvents Events, SharedEvent Shared, bool IsForDataWatches)
{
    /// <summary>Must be called before the first watcher can see the event.</summary>
    public EventDelivery Begin()
    {
        Events.LastDispatched = Shared.Number;
        return this;
    }

    /// <summary>Notifies a watcher, unless it has received the event already or may not read the znode
    /// (CVE-2024-23944).</summary>
    public void Notify(Watcher watcher)
    {
        if (watcher.LastEventNumber == Shared.Number)
            return;
        watcher.LastEventNumber = Shared.Number;
        if (Shared.Acl is null || watcher.MayRead(Shared.Acl) || (IsForDataWatches && watcher.SeesAllStats))
            watcher.Notify(Shared.Event);
    }

    /// <summary>Notifies a watcher, and removes the watch from its set.</summary>
    public void NotifyOnce(Watcher watcher, WatchedPath watch)
    {
        watcher.Watched.Remove(watch);
        Notify(watcher);
    }

    /// <summary>Passes a cursor that the event has activated to its watcher, or reads the event on the watcher's behalf.</summary>
    public void Pass(EventFeed.Cursor cursor)
    {
        if (cursor.Watcher.TryFollow(cursor))
            return;
        cursor.Advance();
        cursor.Commit();
        Notify(cursor.Watcher);
    }
}
