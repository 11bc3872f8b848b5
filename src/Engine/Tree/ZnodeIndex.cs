using System.Numerics;
using Coordination.Engine.Log;

namespace Coordination.Engine.Tree;

/// <summary>Finds znodes by path.</summary>
/// <remarks>
/// <para>A hash table with linear hashing (Litwin, 1980): it grows by one bucket at a time, so no write waits for a million znodes
/// to be rehashed. The path is not stored: the names of a znode and its ancestors are compared instead.</para>
/// <para>Buckets and chains consist of numbers, and new znodes are appended to a list. References to new znodes at random places of
/// old arrays would make each garbage collection search all these places.</para>
/// </remarks>
internal sealed class ZnodeIndex
{
    public const int PrefetchCount = 64;

    // A link is the position of a slot plus one, so that an empty bucket is the default value.
    private const int End = 0;

    private SegmentedList<Bucket> _buckets;
    private SegmentedList<Slot> _slots;
    private uint _mask;
    private bool _isLoading;
    // The number of slots at the end that are in no chain yet. It is 0 except during a load.
    private int _unlinked;
    // Only written, so that the compiler keeps the loads of Prefetch.
    private int _prefetched;

    public ZnodeIndex() => _buckets.Add(default);

    public int Count => _slots.Count;

    /// <summary>All znodes, unordered.</summary>
    public IEnumerable<Znode> Znodes => Enumerable.Range(0, Count).Select(index => _slots[index].Node);

    /// <summary>Until <see cref="EndLoad"/>, added znodes are linked only when they are needed, many at once, so that the cache
    /// misses overlap. Meanwhile only one thread may use the index, also for searches, and a call can take long.</summary>
    public void BeginLoad() => _isLoading = true;

    public void EndLoad()
    {
        LinkAll();
        _isLoading = false;
    }

    public Znode? Find(ReadOnlySpan<byte> path)
    {
        uint hash = PathHash.Of(path);
        var bucket = BucketOf(hash);
        for (int link = (bucket.Filter & BitOf(hash)) == 0 ? End : bucket.First; link != End;)
        {
            ref var slot = ref _slots[link - 1];
            if (slot.Hash == hash && slot.Node.HasPath(path))
                return slot.Node;
            link = slot.Next;
        }
        if (_unlinked == 0)
            return null;
        LinkAll();
        return Find(path);
    }

    /// <summary>Loads the znodes of the next <see cref="PrefetchCount"/> deletions into the processor's cache.</summary>
    /// <remarks>A search in a large tree misses the cache four times, and each miss must wait for the previous one. Here, each
    /// loop takes one step of all searches, so that their misses overlap.</remarks>
    public void Prefetch(ChangeList.Reader changes)
    {
        Span<uint> hashes = stackalloc uint[PrefetchCount];
        Span<int> links = stackalloc int[PrefetchCount];
        int count = 0;
        while (count < PrefetchCount && changes.TryRead(out var change))
            hashes[count++] = PathHash.Of(change.Path.Span);
        for (int i = 0; i < count; i++)
            links[i] = BucketOf(hashes[i]).First;
        int sum = 0;
        foreach (int link in links[..count])
            sum += link == End ? 0 : _slots[link - 1].Next;
        for (int i = 0; i < count; i++)
        {
            while (links[i] != End && _slots[links[i] - 1].Hash != hashes[i])
                links[i] = _slots[links[i] - 1].Next;
        }
        foreach (int link in links[..count])
            sum += link == End ? 0 : _slots[link - 1].Node.Data.Length;
        // Each deletion moves the last slot.
        for (int i = Math.Max(0, _slots.Count - count); i < _slots.Count; i++)
            sum += BucketOf(_slots[i].Hash).First;
        _prefetched = sum;
    }

    public void Add(Znode node, ReadOnlySpan<byte> path)
    {
        _slots.Add(new Slot { Node = node, Hash = PathHash.Of(path) });
        if (_isLoading)
        {
            _unlinked++;
            return;
        }
        Insert(_slots.Count);
        if (_slots.Count > _buckets.Count)
            SplitBucket();
    }

    public void Remove(Znode node, ReadOnlySpan<byte> path)
    {
        LinkAll();
        ref var bucket = ref BucketOf(PathHash.Of(path));
        ref int link = ref bucket.First;
        while (_slots[link - 1].Node != node)
            link = ref _slots[link - 1].Next;
        int removed = link;
        link = _slots[removed - 1].Next;
        if (bucket.First == End)
            bucket.Filter = 0;
        if (removed != _slots.Count)
            MoveLastSlot(removed);
        _slots.RemoveLast();
        // Two for each znode, so that the buckets shrink as fast as the znodes.
        while (_slots.Count < _buckets.Count / 2)
            MergeBucket();
    }

    // From the upper bits of the hash, because the lower ones are the same in a bucket.
    private static uint BitOf(uint hash) => 1u << (int)(hash >> 27);

    private ref Bucket BucketOf(uint hash)
    {
        // Buckets that do not exist yet are part of those in the lower half. Without a branch, which could not be predicted.
        int index = (int)(hash & _mask);
        int ifMissing = (_buckets.Count - 1 - index) >> 31;
        return ref _buckets[index - ((int)((_mask >> 1) + 1) & ifMissing)];
    }

    private void Insert(int link)
    {
        ref var slot = ref _slots[link - 1];
        ref var bucket = ref BucketOf(slot.Hash);
        slot.Next = bucket.First;
        bucket.First = link;
        bucket.Filter |= BitOf(slot.Hash);
    }

    private void LinkAll()
    {
        if (_unlinked == 0)
            return;
        if (_slots.Count > _buckets.Count)
        {
            // Doubling, so that a znode is linked only a few times.
            int buckets = Math.Max(_slots.Count, 2 * _buckets.Count);
            for (int i = 0; i < _buckets.Count; i++)
                _buckets[i] = default;
            while (_buckets.Count < buckets)
                _buckets.Add(default);
            _mask = BitOperations.RoundUpToPowerOf2((uint)buckets) - 1;
            _unlinked = _slots.Count;
        }
        for (int link = _slots.Count - _unlinked + 1; link <= _slots.Count; link++)
            Insert(link);
        _unlinked = 0;
    }

    private void InsertChain(int link)
    {
        while (link != End)
        {
            int next = _slots[link - 1].Next;
            Insert(link);
            link = next;
        }
    }

    private void MoveLastSlot(int target)
    {
        var last = _slots[_slots.Count - 1];
        ref int link = ref BucketOf(last.Hash).First;
        while (link != _slots.Count)
            link = ref _slots[link - 1].Next;
        link = target;
        _slots[target - 1] = last;
    }

    private void SplitBucket()
    {
        uint added = (uint)_buckets.Count;
        _buckets.Add(default);
        if (added > _mask)
            _mask = _mask * 2 + 1;
        ref var source = ref _buckets[(int)(added & (_mask >> 1))];
        int chain = source.First;
        source = default;
        InsertChain(chain);
    }

    private void MergeBucket()
    {
        int chain = _buckets[_buckets.Count - 1].First;
        _buckets.RemoveLast();
        if (_buckets.Count <= (_mask >> 1) + 1)
            _mask >>= 1;
        InsertChain(chain);
    }

    private struct Bucket
    {
        public int First;

        /// <summary>A superset of the <see cref="BitOf"/> of the chain's hashes. With it, the search for the path of a create
        /// rarely loads a slot.</summary>
        public uint Filter;
    }

    private struct Slot
    {
        public Znode Node;
        public uint Hash;
        public int Next;
    }
}
