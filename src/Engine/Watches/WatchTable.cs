using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Watches;

/// <summary>The watches of the clients that are connected to this silo.</summary>
/// <remarks>
/// <para>Has a lock of its own, because readers that share the replica's lock set watches concurrently. To read a znode and
/// watch it atomically, the caller must hold the replica's lock.</para>
/// <para>As in ZooKeeper 3.9, a watcher with several matching watches receives an event once.</para>
/// </remarks>
internal sealed class WatchTable
{
    private readonly Lock _lock = new();
    private readonly PathWatches _data;
    private readonly PathWatches _children;
    private readonly PathWatches _persistent;
    private readonly PathWatches _recursive;
    private readonly DeferredEvents _deferred = new();
    private long _lastEventNumber;

    public WatchTable()
    {
        _data = new PathWatches(WatchKind.Data, Events);
        _children = new PathWatches(WatchKind.Children, Events);
        _persistent = new PathWatches(WatchKind.Persistent, Events);
        _recursive = new PathWatches(WatchKind.Recursive, Events);
    }

    public SharedEvents Events { get; } = new();

    /// <summary>The number of watches. As in ZooKeeper, a persistent one counts twice: for data and for children.</summary>
    public int Count => _data.Count + _children.Count + (2 * _persistent.Count) + _recursive.Count;

    /// <inheritdoc cref="PathWatches.Fired"/>
    public long Fired => _data.Fired + _children.Fired + _persistent.Fired + _recursive.Fired;

    /// <summary>Takes a place in the order of the events, after all so far. The caller holds the replica's lock, and no entry is
    /// applied in part.</summary>
    public long TakeEventNumber()
    {
        lock (_lock)
        {
            _lastEventNumber++;
            Events.LastDispatched = _lastEventNumber;
            return _lastEventNumber;
        }
    }

    public void Add(WatchKind kind, ReadOnlySpan<byte> path, Watcher watcher)
    {
        lock (_lock)
            Of(kind).Add(path, watcher);
    }

    public bool Contains(WatchKind kind, ReadOnlySpan<byte> path, Watcher watcher)
    {
        lock (_lock)
            return Of(kind).Contains(path, watcher);
    }

    /// <summary>Removes a watch. Returns whether it was set.</summary>
    public bool Remove(WatchKind kind, ReadOnlySpan<byte> path, Watcher watcher)
    {
        lock (_lock)
            return Of(kind).Remove(path, watcher);
    }

    public void RemoveAll(Watcher watcher) => BeginRemoval(watcher).TryComplete(int.MaxValue);

    /// <summary>Begins to remove all watches of a watcher, which must not set any more.</summary>
    public WatchRemoval BeginRemoval(Watcher watcher)
    {
        lock (_lock)
        {
            var watched = watcher.Watched;
            // A watch that fires during the removal is removed from the new, empty set. So the enumerated set does not change.
            watcher.Watched = new WatchedPathSet();
            return new WatchRemoval(this, watcher, watched);
        }
    }

    /// <summary>Lists the next paths whose data a watcher watches, each once. A path may be listed twice if its watches change
    /// meanwhile.</summary>
    /// <remarks>Used for ZooKeeper's wchs and wchc, which ignore child watches. Works in chunks, because setting a watch waits
    /// for a chunk to end.</remarks>
    /// <param name="watcher">The watcher.</param>
    /// <param name="position">The position in its watches, 0 at first.</param>
    /// <param name="max">How many watches to visit.</param>
    /// <param name="paths">Receives the paths, which must not be changed.</param>
    /// <returns>Whether there may be more.</returns>
    public bool ListDataWatches(Watcher watcher, ref int position, int max, List<byte[]> paths)
    {
        lock (_lock)
        {
            for (; max > 0; max--)
            {
                if (!watcher.Watched.MoveNext(ref position, out var watched))
                    return false;
                if (IsListed(watched.Value, watcher))
                    paths.Add(watched.Value.Path);
            }
            return true;
        }
    }

    /// <summary>Lists the next paths of a watcher with all their watchers; see <see cref="WatchersByPath.List"/>.</summary>
    /// <param name="watcher">The watcher.</param>
    /// <param name="position">The position in its watches, 0 at first.</param>
    /// <param name="max">How many watches to visit.</param>
    /// <param name="listed">The paths that are already listed.</param>
    /// <param name="shared">Receives the paths with several watchers.</param>
    /// <param name="watches">Receives the watchers.</param>
    /// <returns>Whether there may be more.</returns>
    internal bool ListWatchers(
        Watcher watcher, ref int position, int max, HashSet<byte[]> listed, List<byte[]> shared,
        List<KeyValuePair<byte[], Watcher>> watches)
    {
        lock (_lock)
        {
            for (int end = watches.Count + max; max > 0 && watches.Count < end; max--)
            {
                if (!watcher.Watched.MoveNext(ref position, out var watched))
                    return false;
                if (!IsListed(watched.Value, watcher))
                    continue;
                byte[] path = KeyOf(watched.Value);
                if (listed.Contains(path))
                    continue;
                int before = watches.Count;
                _data.List(watches, path);
                _persistent.List(watches, path, _data);
                _recursive.List(watches, path, _data, _persistent);
                if (watches.Count - before > 1)
                    shared.Add(path);
            }
            return true;
        }
    }

    /// <summary>Sets a watch again after a reconnect, or sends its event if the client has missed one.</summary>
    /// <param name="tree">The current tree. The caller holds the replica's lock.</param>
    /// <param name="watcher">The watcher.</param>
    /// <param name="relativeZxid">The last zxid that the client saw.</param>
    /// <param name="kind">The kind of the watch.</param>
    /// <param name="path">The path.</param>
    public void Renew(ZnodeTree tree, Watcher watcher, long relativeZxid, RestoredWatchKind kind, ReadOnlySpan<byte> path)
    {
        if (kind is RestoredWatchKind.Persistent or RestoredWatchKind.Recursive)
        {
            Add(KindOf(kind), path, watcher);
            return;
        }
        var node = tree.Find(path);
        // A watcher that could not set the watch with a read gets no event (CVE-2026-59739). It gets no watch either, because
        // checkWatches would reveal when that fires.
        if (node is not null && !watcher.MayRead(tree.Acls[node.AclId])
            && !(watcher.SeesAllStats && kind != RestoredWatchKind.Children))
        {
            return;
        }
        var missed = MissedEventOf(node, relativeZxid, kind);
        if (missed != WatchEventType.None)
            watcher.Notify(new WatchEvent(missed, path, WatchEvent.NoZxid));
        else
            Add(KindOf(kind), path, watcher);
    }

    // Needs no lock: watches are set under the replica's read lock, and entries are applied under its write lock.
    private bool IsEmpty => _data.Count + _children.Count + _persistent.Count + _recursive.Count == 0;

    internal bool HasDeferredEvents => _deferred.IsDeferring;

    /// <summary>Defers all events until <see cref="TryDispatchDeferred"/> has sent the last one.</summary>
    internal void DeferEvents() => _deferred.Begin();

    /// <summary>Sends deferred events to up to <paramref name="max"/> watchers. Returns whether all events are sent.</summary>
    internal bool TryDispatchDeferred(int max)
    {
        lock (_lock)
            return _deferred.TryDispatch(max);
    }

    // An ACL is null if everybody may read the znode. Watchers that may not read a znode do not receive its events, but lose
    // their one-shot watches (CVE-2024-23944).
    internal void Created(ReadOnlySpan<byte> path, long zxid, Acl[]? acl, Acl[]? parentAcl)
    {
        if (IsEmpty)
            return;
        lock (_lock)
        {
            FireData(DispatcherOf(WatchEventType.NodeCreated, path, zxid, acl));
            FireChildren(DispatcherOf(WatchEventType.NodeChildrenChanged, ParentOf(path), zxid, parentAcl));
        }
    }

    internal void Deleted(ReadOnlySpan<byte> path, long zxid, Acl[]? acl, Acl[]? parentAcl)
    {
        if (IsEmpty)
            return;
        lock (_lock)
        {
            var deletion = DispatcherOf(WatchEventType.NodeDeleted, path, zxid, acl);
            FireData(deletion);
            _children.FireOnce(deletion);
            FireChildren(DispatcherOf(WatchEventType.NodeChildrenChanged, ParentOf(path), zxid, parentAcl));
        }
    }

    internal void DataChanged(ReadOnlySpan<byte> path, long zxid, Acl[]? acl)
    {
        if (IsEmpty)
            return;
        lock (_lock)
            FireData(DispatcherOf(WatchEventType.NodeDataChanged, path, zxid, acl));
    }

    internal bool Remove(Watcher watcher, WatchedPathSet watched, ref int position, int max)
    {
        lock (_lock)
        {
            for (; max > 0; max--)
            {
                if (!watched.MoveNext(ref position, out var watch))
                    return false;
                Of(watch.Value.Kind).RemoveFromTable(watch.Value.Path, watcher);
            }
            return true;
        }
    }

    private void FireData(scoped in WatchDispatcher dispatcher)
    {
        _data.FireOnce(dispatcher with { IsForDataWatches = true });
        _persistent.Fire(dispatcher.Event.Path, dispatcher);
        if (_recursive.Count > 0)
            FireRecursive(dispatcher);
    }

    private void FireChildren(scoped in WatchDispatcher dispatcher)
    {
        _children.FireOnce(dispatcher);
        _persistent.Fire(dispatcher.Event.Path, dispatcher);
    }

    private void FireRecursive(scoped in WatchDispatcher dispatcher)
    {
        var path = dispatcher.Event.Path;
        _recursive.Fire(path, dispatcher);
        while (!ZnodePath.IsRoot(path))
        {
            path = ParentOf(path);
            _recursive.Fire(path, dispatcher);
        }
    }

    // Whether a watch is the one to list, if a watcher has several on a path's data.
    private bool IsListed(in WatchedPath watched, Watcher watcher) => watched.Kind switch
    {
        WatchKind.Data => true,
        WatchKind.Persistent => !_data.Contains(watched.Path, watcher),
        WatchKind.Recursive => !_data.Contains(watched.Path, watcher) && !_persistent.Contains(watched.Path, watcher),
        _ => false,
    };

    // One array that represents the path for all kinds of watches on its data.
    private byte[] KeyOf(in WatchedPath watched) => watched.Kind == WatchKind.Data
        ? watched.Path
        : _data.KeyOf(watched.Path) ?? _persistent.KeyOf(watched.Path) ?? watched.Path;

    private static WatchEventType MissedEventOf(Znode? node, long relativeZxid, RestoredWatchKind kind) => kind switch
    {
        RestoredWatchKind.Exists => node is null ? WatchEventType.None : WatchEventType.NodeCreated,
        _ when node is null => WatchEventType.NodeDeleted,
        RestoredWatchKind.Data when node.Mzxid > relativeZxid => WatchEventType.NodeDataChanged,
        RestoredWatchKind.Children when node.Pzxid > relativeZxid => WatchEventType.NodeChildrenChanged,
        _ => WatchEventType.None,
    };

    private static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path)
    {
        var parent = ZnodePath.ParentOf(path);
        return parent.IsEmpty ? ZnodePath.Root : parent;
    }

    private static WatchKind KindOf(RestoredWatchKind kind) => kind switch
    {
        RestoredWatchKind.Children => WatchKind.Children,
        RestoredWatchKind.Persistent => WatchKind.Persistent,
        RestoredWatchKind.Recursive => WatchKind.Recursive,
        _ => WatchKind.Data,
    };

    private PathWatches Of(WatchKind kind) => kind switch
    {
        WatchKind.Data => _data,
        WatchKind.Children => _children,
        WatchKind.Persistent => _persistent,
        _ => _recursive,
    };

    private WatchDispatcher DispatcherOf(WatchEventType type, ReadOnlySpan<byte> path, long zxid, Acl[]? acl) =>
        new(new WatchEvent(type, path, zxid), acl, ++_lastEventNumber, Events, _deferred);
}

/// <summary>Removes all watches of a closed connection in chunks, because there may be a hundred thousand, and applying entries
/// waits for a chunk to end. Until it is complete, some watches may still fire.</summary>
internal sealed class WatchRemoval
{
    private readonly WatchTable _table;
    private readonly Watcher _watcher;
    private readonly WatchedPathSet _watched;
    private int _position;

    internal WatchRemoval(WatchTable table, Watcher watcher, WatchedPathSet watched)
    {
        _table = table;
        _watcher = watcher;
        _watched = watched;
    }

    /// <summary>Removes up to <paramref name="max"/> watches. Returns whether all are removed.</summary>
    public bool TryComplete(int max) => !_table.Remove(_watcher, _watched, ref _position, max);
}
