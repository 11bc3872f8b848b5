using System.Text;
using Coordination.Engine.Watches;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.Grains.Subscriptions;

/// <summary>Watches a znode, or also its descendants, and publishes the events in order, each with the ACL that the znode had
/// then.</summary>
internal sealed class ZnodeWatcher(Replica replica, Action<IReadOnlyList<(ZnodeEvent Event, Acl[] Acl)>> publish)
    : Watcher, IAfterApply
{
    private List<(ZnodeEvent Event, Acl[] Acl)> _events = [];
    private Acl[] _acl = [];

    // Each subscriber is checked separately, so the ACL is kept for the event that follows.
    public override bool MayRead(ReadOnlySpan<Acl> acl)
    {
        _acl = acl.ToArray();
        return true;
    }

    public override void Notify(in WatchEvent watchEvent)
    {
        if (_events.Count == 0)
            replica.CallAfterApply(this);
        _events.Add((new ZnodeEvent(watchEvent.Type, Encoding.UTF8.GetString(watchEvent.Path), watchEvent.Zxid), _acl));
        _acl = [];
    }

    public void AfterApply()
    {
        var events = _events;
        _events = [];
        publish(events);
    }
}
