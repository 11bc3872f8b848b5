using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Engine.Watches;
using Coordination.Protocol;

namespace Coordination.Engine.ChangeStreams;

/// <summary>Receives all updates of an <see cref="UpdateScope"/>.</summary>
/// <remarks>Its methods are called after an entry is applied, in the order of entries, while the state is locked. So they must not
/// block.</remarks>
internal abstract class UpdateSubscriber
{
    /// <param name="batch">The updates of the entry. A subscriber that keeps them calls <see cref="UpdateBatch.Hold"/>.</param>
    /// <param name="place">Their place among the events: see <see cref="SharedEvent.Number"/>.</param>
    public abstract void Take(UpdateBatch batch, long place);

    /// <summary>The updates of an entry did not fit into memory. The subscriber has to read them from the log, or report the gap
    /// at their place.</summary>
    public abstract void Miss(long zxid, long place);
}

/// <summary>The subscribers to updates, by path. Without any, a change costs one comparison.</summary>
/// <remarks>Subscribers are added and removed under the replica's read lock, and notified under its write lock.</remarks>
internal sealed class UpdateSubscribers(WatchTable watches, AclTable acls)
{
    private const int KeptCapacity = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], Group> _ofZnodes = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], Group> _ofChildren = new(ByteSequenceComparer.Instance);
    private readonly Dictionary<byte[], Group> _ofTrees = new(ByteSequenceComparer.Instance);
    private readonly PathLengths _lengths = new();
    private readonly List<Group> _withPending = [];
    private int _count;
    // The memory that the updates of the current entry may take, and what they have taken.
    private long _room;
    private long _used;

    public int Count => Volatile.Read(ref _count);

    /// <summary>How many updates were passed to subscribers, each counted for each of them.</summary>
    public long Fired { get; private set; }

    /// <summary>Returns the memory that the updates of the next entry may take.</summary>
    /// <remarks>A request of a few bytes can delete the whole tree. So the updates have no values from before the entry once three
    /// quarters of this room are used. If they exceed the rest, too, their subscribers miss the entry.</remarks>
    public Func<long> MeasureRoom { get; set; } = static () => long.MaxValue;

    /// <summary>Whether the entry that is being applied has updates for any subscriber.</summary>
    internal bool HasPending => _withPending.Count > 0;

    /// <summary>Adds a subscriber, which receives the updates from the next entry on. The znode need not exist.</summary>
    public void Add(ReadOnlySpan<byte> path, UpdateScope scope, UpdateSubscriber subscriber)
    {
        lock (_lock)
        {
            var byPath = Of(scope).GetAlternateLookup<ReadOnlySpan<byte>>();
            if (!byPath.TryGetValue(path, out var group))
            {
                group = new Group();
                byPath[path] = group;
            }
            group.Subscribers.Add(subscriber);
            _lengths.Add(path);
            _count++;
        }
    }

    public void Remove(ReadOnlySpan<byte> path, UpdateScope scope, UpdateSubscriber subscriber)
    {
        lock (_lock)
        {
            var byPath = Of(scope).GetAlternateLookup<ReadOnlySpan<byte>>();
            if (!byPath.TryGetValue(path, out var group) || !group.Subscribers.Remove(subscriber))
                return;
            if (group.Subscribers.Count == 0)
                byPath.Remove(path);
            if (byPath.Dictionary.Capacity > Math.Max(KeptCapacity, 4 * byPath.Dictionary.Count))
                byPath.Dictionary.TrimExcess();
            _lengths.Remove(path);
            _count--;
        }
    }

    internal bool HasSubscriber(ReadOnlySpan<byte> path) => _count > 0 && Publish(path, null);

    internal void Created(ReadOnlySpan<byte> path, Znode node, in EntryHeader header) =>
        Publish(ZnodeUpdateKind.Created, path, node, header, DataOf(node), KnownData.None);

    internal void DataSet(ReadOnlySpan<byte> path, Znode node, in EntryHeader header, KnownData before) =>
        Publish(ZnodeUpdateKind.DataSet, path, node, header, DataOf(node), before);

    internal void AclSet(ReadOnlySpan<byte> path, Znode node, in EntryHeader header, HeldAcl before)
    {
        var data = PreviousDataOf(node);
        Publish(ZnodeUpdateKind.AclSet, path, node, header, data, data, before);
    }

    /// <summary>A znode's ACL, for an update that may outlast it.</summary>
    internal HeldAcl AclOf(Znode? node) => node is null ? default : new(acls.ArrayOf(node.AclId), acls.BytesPerUse(node.AclId));

    internal void Deleted(ReadOnlySpan<byte> path, Znode node, in EntryHeader header) =>
        Publish(ZnodeUpdateKind.Deleted, path, node, header, KnownData.None, PreviousDataOf(node));

    /// <summary>A znode's data before a change; unknown if the entry has no room for it.</summary>
    internal KnownData PreviousDataOf(Znode node) =>
        _used > _room / 4 * 3 && !node.Data.IsEmpty ? KnownData.Unknown : DataOf(node);

    /// <summary>Sends the updates of the entry that was just applied, after its events.</summary>
    internal void SendPending()
    {
        long place = watches.TakeEventNumber();
        foreach (var group in _withPending)
        {
            var batch = group.Pending!;
            foreach (var subscriber in group.Subscribers)
            {
                if (group.IsIncomplete)
                    subscriber.Miss(batch.Zxid, place);
                else
                    subscriber.Take(batch, place);
            }
            Fired += (long)batch.Count * group.Subscribers.Count;
            batch.Release();
            group.Pending = null;
            group.IsIncomplete = false;
        }
        _withPending.Clear();
        _used = 0;
    }

    // Later sets do not change the result. Without the cast, null would become empty memory.
    private static KnownData DataOf(Znode node) => new(true, node.HasData ? node.ShareData() : (ReadOnlyMemory<byte>?)null);

    private static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path) =>
        ZnodePath.ParentOf(path) is { IsEmpty: false } parent ? parent : ZnodePath.Root;

    private Dictionary<byte[], Group> Of(UpdateScope scope) => scope switch
    {
        UpdateScope.Znode => _ofZnodes,
        UpdateScope.Children => _ofChildren,
        _ => _ofTrees,
    };

    private void Publish(
        ZnodeUpdateKind kind, ReadOnlySpan<byte> path, Znode node, in EntryHeader header, KnownData data, KnownData previous,
        HeldAcl previousAcl = default)
    {
        if (!HasPending)
            _room = MeasureRoom();
        var (acl, parentAcl) = (AclOf(node), AclOf(node.Parent));
        var update = new ZnodeUpdate(kind, path.ToArray(), header.Zxid, header.Time, data, previous, node.Stat, acl.Entries);
        // The array of a value also contains the name. The parent's ACL is counted by the tree, or by the update that removes it.
        long otherBytes = node.Name.Length + acl.Bytes + previousAcl.Bytes;
        Publish(path, new SharedUpdate(update, otherBytes) { ParentAcl = parentAcl.Entries, PreviousAcl = previousAcl.Entries });
    }

    // Adds an update to the pending ones of all subscribers to the path. Returns whether there are any, which is all that it
    // does if the update is null.
    private bool Publish(ReadOnlySpan<byte> path, SharedUpdate? update)
    {
        bool any = Publish(_ofZnodes, path, update);
        if (_ofChildren.Count > 0)
        {
            any |= Publish(_ofChildren, path, update);
            any |= !ZnodePath.IsRoot(path) && Publish(_ofChildren, ParentOf(path), update);
        }
        if (_ofTrees.Count == 0)
            return any;
        any |= Publish(_ofTrees, path, update);
        while (!ZnodePath.IsRoot(path))
        {
            path = ParentOf(path);
            any |= Publish(_ofTrees, path, update);
        }
        return any;
    }

    private bool Publish(Dictionary<byte[], Group> byPath, ReadOnlySpan<byte> path, SharedUpdate? update)
    {
        if (!_lengths.MayContain(path) || !byPath.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(path, out var group))
            return false;
        if (update is null)
            return true;
        if (group.Pending is null)
        {
            group.Pending = new UpdateBatch(watches.Events, update.Update.Zxid, path.Length);
            _withPending.Add(group);
        }
        // The first update always has room, so that the watch of a single znode does not suffer from that of a large tree.
        group.IsIncomplete = group.Pending.Count > 0 && _used > _room;
        if (!group.IsIncomplete)
            _used += group.Pending.Add(update);
        return true;
    }

    /// <summary>An ACL, and the share of its memory that an update keeps alive.</summary>
    internal readonly record struct HeldAcl(Acl[]? Entries, long Bytes);

    /// <summary>The subscribers to one path.</summary>
    private sealed class Group
    {
        public HashSet<UpdateSubscriber> Subscribers { get; } = [];

        /// <summary>The updates of the entry that is being applied.</summary>
        public UpdateBatch? Pending { get; set; }

        public bool IsIncomplete { get; set; }
    }
}
