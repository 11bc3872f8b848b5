using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Checking;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Simulation.Tests.Clusters.Scheduling;

namespace Coordination.Simulation.Tests.Clusters.Clients;

/// <summary>The watches of a client that have not fired, which are compared with the log.</summary>
internal sealed class ClientWatches(Simulator simulator, ReferenceHistory history, string client)
{
    private readonly Dictionary<(bool OfChildren, string Path), Watch> _watches = [];

    public int Count => _watches.Count;

    public void Clear() => _watches.Clear();

    /// <summary>Adds the watch of a read.</summary>
    public void Set(bool ofChildren, string path, bool exists, long zxid)
    {
        var key = (ofChildren, path);
        if (!_watches.TryGetValue(key, out var watch))
            _watches.Add(key, watch = new Watch { Zxid = zxid });
        watch.Kind = ofChildren ? RestoredWatchKind.Children : exists ? RestoredWatchKind.Data : RestoredWatchKind.Exists;
    }

    /// <summary>Returns the watches to restore after a reconnect.</summary>
    public (RestoredWatchKind Kind, string Path)[] Renewals() =>
        [.. _watches.Select(watch => (watch.Value.Kind, watch.Key.Path))];

    /// <summary>Handles the response to setWatches: the watches that have not fired have missed nothing.</summary>
    public void Renewed(ClientRequest request, long zxid)
    {
        foreach (var ((ofChildren, path), watch) in _watches)
        {
            // ZooKeeper compares the znode only with its current state: a znode that was created and deleted again causes no event.
            if (watch.Kind == RestoredWatchKind.Exists && history.At(path, zxid) is not { Exists: true })
                watch.Zxid = zxid;
        }
        ShownAsOf(zxid, $"{request}");
    }

    /// <summary>Checks that all events up to the zxid of a response have arrived before it.</summary>
    public void ShownAsOf(long zxid, string what)
    {
        foreach (var ((ofChildren, path), watch) in _watches)
        {
            simulator.Check(
                history.FirstChange(path, watch.Zxid, ofChildren) is not { } missed || missed.Zxid > zxid,
                () => $"{client} sees 0x{zxid:x} before the event for {path}, "
                    + $"which it watches since 0x{watch.Zxid:x}: {what}");
        }
    }

    /// <summary>Handles an event.</summary>
    public void Fired(EventMessage watchEvent)
    {
        bool isExpected = Fire(watchEvent, ofChildren: false) | Fire(watchEvent, ofChildren: true);
        simulator.Check(isExpected, () => $"{client} receives an event that it does not watch: {watchEvent}");
    }

    private bool Fire(EventMessage watchEvent, bool ofChildren)
    {
        bool isOfChildren = watchEvent.Type == WatchEventType.NodeChildrenChanged;
        if (watchEvent.Type != WatchEventType.NodeDeleted && isOfChildren != ofChildren)
            return false;
        if (!_watches.Remove((ofChildren, watchEvent.Path), out var watch))
            return false;
        var first = history.FirstChange(watchEvent.Path, watch.Zxid, ofChildren);
        simulator.Check(
            watchEvent.Zxid == WatchEvent.NoZxid ? first is not null : first == new PathChange(watchEvent.Zxid, watchEvent.Type),
            () => $"{client} is told {watchEvent}, the first since 0x{watch.Zxid:x} was {first}");
        return true;
    }

    private sealed class Watch
    {
        public long Zxid { get; set; }

        public RestoredWatchKind Kind { get; set; }
    }
}
