using Coordination.Engine.Watches;
using Coordination.Server;

namespace Coordination.Grains.Subscriptions;

/// <summary>Watches a znode, or also its descendants, and keeps the events until a turn of the grain takes them.</summary>
/// <param name="replica">Contains the watch.</param>
/// <param name="wake">Schedules that turn. Called on the thread that applies the log, once until <see cref="Take"/>.</param>
internal sealed class ZnodeWatcher(Replica replica, Action<ZnodeWatcher> wake) : Watcher, IAfterApply
{
    private readonly Lock _lock = new();
    private EventQueue? _events;
    private long? _lostThrough;
    private bool _hasEnded;

    public override void Notify(in WatchEvent watchEvent)
    {
        lock (_lock)
        {
            if (_hasEnded)
                return;
            if (_events is null)
            {
                _events = new EventQueue();
                replica.CallAfterApply(this);
            }
            if (_events.IsFull)
                _lostThrough = watchEvent.Zxid;
            else
                _events.Add(watchEvent.Shared!);
        }
    }

    public void AfterApply() => wake(this);

    /// <returns>The events, which the caller takes or clears. If later ones found no room, also the zxid of the last.</returns>
    public (EventQueue? Events, long? LostThrough) Take()
    {
        lock (_lock)
        {
            var taken = (_events, _lostThrough);
            _events = null;
            _lostThrough = null;
            return taken;
        }
    }

    /// <summary>Removes the watch, and releases the events.</summary>
    public void End()
    {
        replica.State.Watches.RemoveAll(this);
        lock (_lock)
            _hasEnded = true;
        Take().Events?.Clear();
    }
}
