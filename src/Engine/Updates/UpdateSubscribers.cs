using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Following;

/// <summary>Receives all updates of a znode, or of a znode and its descendants.</summary>
internal abstract class UpdateSubscriber
{
    /// <summary>The updates of the entry that is being applied.</summary>
    internal List<ZnodeUpdate> Pending { get; } = [];

    /// <summary>Called after an entry is applied, in the order of entries, while the state is locked, so it must not
    /// block.</summary>
    /// <param name="updates">The updates of the entry, in order. The list is reused after the call.</param>
    public abstract void Take(IReadOnlyList<ZnodeUpdate> updates);
}

/// <summary>The subscribers to updates, by path. Without any, a change costs one comparison.</summary>
/// <remarks>Subscribers are added and removed under the replica's read lock, and notified under its write lock.</remarks>
internal sealed class UpdateSubscribers
{
    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], List<UpdateSubscriber>> _ofZnodes = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], List<UpdateSubscriber>> _ofTrees = new(ByteSequenceComparer.Instance);
    private readonly PathLengths _lengths = new();
    private readonly List<UpdateSubscriber> _withPending = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Whether the entry that is being applied has updates for any subscriber.</summary>
    internal bool HasPending => _withPending.Count > 0;

    /// <summary>Adds a subscriber, which receives the updates from the next entry on. The znode need not exist.</summary>
    public void Add(ReadOnlySpan<byte> path, bool isRecursive, UpdateSubscriber subscriber)
    {
        lock (_lock)
        {
            var byPath = Of(isRecursive).GetAlternateLookup<ReadOnlySpan<byte>>();
            if (!byPath.TryGetValue(path, out var subscribers))
                byPath[path] = subscribers = [];
            subscribers.Add(subscriber);
            _lengths.Add(path);
            _count++;
        }
    }

    public void Remove(ReadOnlySpan<byte> path, bool isRecursive, UpdateSubscriber subscriber)
    {
        lock (_lock)
        {
            var byPath = Of(isRecursive).GetAlternateLookup<ReadOnlySpan<byte>>();
            if (!byPath.TryGetValue(path, out var subscribers) || !subscribers.Remove(subscriber))
                return;
            if (subscribers.Count == 0)
                byPath.Remove(path);
            _lengths.Remove(path);
            _count--;
        }
    }

    internal bool HasSubscriber(ReadOnlySpan<byte> path) => _count > 0 && Publish(path, null);

    internal void Created(ReadOnlySpan<byte> path, Znode node, Acl[] acl) => Publish(path, new ZnodeUpdate(
        ZnodeUpdateKind.Created, path.ToArray(), node.Czxid, node.Ctime, DataOf(node), KnownData.None, node.Stat, acl));

    internal void DataSet(ReadOnlySpan<byte> path, Znode node, KnownData before, Acl[] acl) => Publish(path, new ZnodeUpdate(
        ZnodeUpdateKind.DataSet, path.ToArray(), node.Mzxid, node.Mtime, DataOf(node), before, node.Stat, acl));

    internal void AclSet(ReadOnlySpan<byte> path, Znode node, long zxid, long time, Acl[] acl)
    {
        var data = DataOf(node);
        Publish(path, new ZnodeUpdate(ZnodeUpdateKind.AclSet, path.ToArray(), zxid, time, data, data, node.Stat, acl));
    }

    internal void Deleted(ReadOnlySpan<byte> path, Znode node, long zxid, long time, Acl[] acl) => Publish(path, new ZnodeUpdate(
        ZnodeUpdateKind.Deleted, path.ToArray(), zxid, time, KnownData.None, DataOf(node), node.Stat, acl));

    /// <summary>Sends the updates of the entry that was just applied.</summary>
    internal void SendPending()
    {
        foreach (var subscriber in _withPending)
        {
            subscriber.Take(subscriber.Pending);
            subscriber.Pending.Clear();
        }
        _withPending.Clear();
    }

    /// <summary>A znode's current data, which later sets do not change.</summary>
    // Without the cast, null would become empty memory.
    internal static KnownData DataOf(Znode node) => new(true, node.HasData ? node.ShareData() : (ReadOnlyMemory<byte>?)null);

    private Dictionary<byte[], List<UpdateSubscriber>> Of(bool isRecursive) => isRecursive ? _ofTrees : _ofZnodes;

    // Adds an update to the pending ones of all subscribers to the path. Returns whether there are any, which is all that it
    // does if the update is null.
    private bool Publish(ReadOnlySpan<byte> path, ZnodeUpdate? update)
    {
        bool any = Publish(_ofZnodes, path, update);
        if (_ofTrees.Count == 0)
            return any;
        any |= Publish(_ofTrees, path, update);
        while (!ZnodePath.IsRoot(path))
        {
            path = ZnodePath.ParentOf(path);
            any |= Publish(_ofTrees, path.IsEmpty ? ZnodePath.Root : path, update);
        }
        return any;
    }

    private bool Publish(Dictionary<byte[], List<UpdateSubscriber>> byPath, ReadOnlySpan<byte> path, ZnodeUpdate? update)
    {
        if (!_lengths.MayContain(path) || !byPath.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(path, out var subscribers))
            return false;
        if (update is null)
            return true;
        foreach (var subscriber in subscribers)
        {
            if (subscriber.Pending.Count == 0)
                _withPending.Add(subscriber);
            subscriber.Pending.Add(update);
        }
        return true;
    }
}
