using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Engine.Watches;

/// <summary>A watch of a watcher.</summary>
/// <param name="Kind">The kind of the watch.</param>
/// <param name="Path">The array that is the path's key in <see cref="PathWatches"/>. Paths are compared by reference, so that
/// firing the watches of a path does not hash the path for each watcher.</param>
internal readonly record struct WatchedPath(WatchKind Kind, byte[] Path)
{
    public bool Equals(WatchedPath other) => ReferenceEquals(Path, other.Path) && Kind == other.Kind;

    public override int GetHashCode() => RuntimeHelpers.GetHashCode(Path) + (int)Kind;
}

/// <summary>The watches of one watcher, of which there may be a million. Can be enumerated in chunks while it
/// changes.</summary>
/// <remarks>A hash table that grows by one bucket at a time, as <see cref="Tree.ZnodeIndex"/> does. An item keeps its slot
/// while it is in the set, so an enumeration visits everything that is in the set from its beginning to its end. Guarded by the
/// <see cref="WatchTable"/>.</remarks>
internal sealed class WatchedPathSet
{
    // The slot, its bucket, and the entry among the watchers of the path.
    private const int BytesPerWatch = 56;
    // The cursor in the path's feed.
    private const int BytesPerPersistentWatch = BytesPerWatch + 104;

    private SegmentedList<Slot> _slots;
    private SegmentedList<int> _buckets;
    private uint _mask;

    // The first free slot, which links to the next. Slots are numbered from 1; 0 means none.
    private int _free;

    public int Count { get; private set; }

    /// <summary>The memory of the watches, without their paths.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a watch that is not in the set.</summary>
    public void Add(WatchedPath watched)
    {
        if (_buckets.Count == 0)
            _buckets.Add(0);
        int slot = TakeSlot();
        ref int bucket = ref BucketOf(watched.GetHashCode());
        _slots[slot - 1] = new Slot(watched, bucket);
        bucket = slot;
        Bytes += BytesOf(watched);
        if (++Count > _buckets.Count)
            SplitBucket();
    }

    public void Remove(WatchedPath watched)
    {
        if (Count == 0)
            return;
        ref int link = ref BucketOf(watched.GetHashCode());
        while (link != 0)
        {
            int slot = link;
            ref var at = ref _slots[slot - 1];
            if (at.Watched == watched)
            {
                link = at.Next;
                at = new Slot(default, _free);
                _free = slot;
                Count--;
                Bytes -= BytesOf(watched);
                return;
            }
            link = ref at.Next;
        }
    }

    /// <summary>Finds the next watch from a position, which is 0 at first, and advances the position.</summary>
    public bool MoveNext(ref int position, [NotNullWhen(true)] out WatchedPath? watched)
    {
        while (position < _slots.Count)
        {
            var slot = _slots[position++];
            if (slot.Watched.Path is not null)
            {
                watched = slot.Watched;
                return true;
            }
        }
        watched = null;
        return false;
    }

    private static int BytesOf(WatchedPath watched) =>
        watched.Kind is WatchKind.Persistent or WatchKind.Recursive ? BytesPerPersistentWatch : BytesPerWatch;

    private int TakeSlot()
    {
        if (_free == 0)
        {
            _slots.Add(default);
            return _slots.Count;
        }
        int slot = _free;
        _free = _slots[slot - 1].Next;
        return slot;
    }

    private ref int BucketOf(int hash)
    {
        uint index = (uint)hash & _mask;
        if (index >= _buckets.Count)
            index &= _mask >> 1;
        return ref _buckets[(int)index];
    }

    private void SplitBucket()
    {
        uint added = (uint)_buckets.Count;
        _buckets.Add(0);
        if (added > _mask)
            _mask = _mask * 2 + 1;
        ref int source = ref _buckets[(int)(added & (_mask >> 1))];
        int slot = source, kept = 0, moved = 0;
        while (slot != 0)
        {
            ref var at = ref _slots[slot - 1];
            int next = at.Next;
            ref int chain = ref (((uint)at.Watched.GetHashCode() & _mask) == added ? ref moved : ref kept);
            at.Next = chain;
            chain = slot;
            slot = next;
        }
        source = kept;
        _buckets[(int)added] = moved;
    }

    private struct Slot(WatchedPath watched, int next)
    {
        public readonly WatchedPath Watched = watched;
        public int Next = next;
    }
}
