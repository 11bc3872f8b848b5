using Coordination.Protocol;

namespace Coordination.Engine.Watches;

/// <summary>Sets watches and receives their events: a connection, or an observer of a grain.</summary>
internal abstract class Watcher
{
    /// <summary>The watcher's watches, so that all of them can be removed. Guarded by the <see cref="WatchTable"/>.</summary>
    internal WatchedPathSet Watched { get; set; } = new();

    /// <summary>The number of the last event that was dispatched to the watcher, including those that it may not read. Guarded
    /// by the <see cref="WatchTable"/>.</summary>
    internal long LastEventNumber { get; set; }

    /// <summary>The memory of the watched paths that count for this watcher. Each counts for one of its watchers. Guarded by the
    /// <see cref="WatchTable"/>.</summary>
    internal long PathBytes { get; set; }

    /// <summary>The memory of the watcher's watches. The sum over all watchers is that of the table.</summary>
    public long WatchedBytes => Watched.Bytes + PathBytes;

    /// <summary>Whether exists ignores ACLs for the watcher. Its watches must then fire, too, and reveal nothing more.</summary>
    public virtual bool SeesAllStats => false;

    /// <summary>Whether the watcher may read a znode with this ACL, and so receive its events.</summary>
    public virtual bool MayRead(ReadOnlySpan<Acl> acl) => true;

    /// <summary>Called in the order of entries while the state is locked, so it must not block.</summary>
    public abstract void Notify(in WatchEvent watchEvent);

    /// <summary>Takes an active cursor, to read its events later. Called like <see cref="Notify"/>, and instead of it.</summary>
    /// <remarks>The watcher then orders the events by their numbers, drops duplicates, and checks <see cref="MayRead"/>.</remarks>
    /// <returns>False if the watcher is to be notified of each event at once.</returns>
    public virtual bool TryFollow(EventFeed.Cursor cursor) => false;
}

internal readonly ref struct WatchEvent
{
    /// <summary>The zxid of an event that a client has missed, and that setWatches sends.</summary>
    public const long NoZxid = -1;

    public WatchEvent(WatchEventType type, ReadOnlySpan<byte> path, long zxid)
    {
        Type = type;
        Path = path;
        Zxid = zxid;
    }

    public WatchEventType Type { get; }

    public ReadOnlySpan<byte> Path { get; }

    /// <summary>The zxid of the change, or <see cref="NoZxid"/>.</summary>
    public long Zxid { get; }

    /// <summary>The same event as an object that a watcher can keep; null for an event that setWatches sends.</summary>
    public SharedEvent? Shared { get; init; }
}

/// <summary>The kinds of watches. A watcher may set each of them on the same path.</summary>
internal enum WatchKind
{
    /// <summary>One-shot, set by exists and getData: the znode is created, deleted, or its data changes.</summary>
    Data,

    /// <summary>One-shot, set by getChildren: the znode is deleted, or a child is created or deleted.</summary>
    Children,

    /// <summary>Set by addWatch with PERSISTENT: the events of both kinds above.</summary>
    Persistent,

    /// <summary>Set by addWatch with PERSISTENT_RECURSIVE: the znode or a descendant is created, deleted, or its data changes.
    /// There are no NodeChildrenChanged events (ZOOKEEPER-4475).</summary>
    Recursive,
}

/// <summary>The lists of watches in setWatches and setWatches2, which a client sends after a reconnect.</summary>
internal enum RestoredWatchKind
{
    /// <summary>Set by getData, or by exists on an existing znode.</summary>
    Data,

    /// <summary>Set by exists on a missing znode.</summary>
    Exists,

    /// <summary>Set by getChildren.</summary>
    Children,

    /// <summary>Set by addWatch. As in ZooKeeper, missed events are not sent.</summary>
    Persistent,

    /// <summary>Set by addWatch. As in ZooKeeper, missed events are not sent.</summary>
    Recursive,
}
