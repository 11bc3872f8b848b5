namespace Coordination.Engine.Tree;

/// <summary>The children of a znode, sorted by name, and the fields of its Stat that their changes determine.</summary>
/// <remarks>A sorted list of chunks, so adding to a million children moves at most one chunk. All silos list the children in
/// the same order.</remarks>
internal sealed class ZnodeChildren
{
    private const int MinChunk = 4;
    private const int MaxChunk = 256;
    private const int MaxSkipped = 3;

    internal static readonly ZnodeChildren None = new();

    private Chunk[] _chunks = [];
    private int _chunkCount;

    // The position after the last change, except additions at the end: chunk * MaxChunk + index. It is only a hint.
    private int _afterChanged;

    // The memory of all children that were ever removed.
    private long _removedBytes;

    internal ZnodeChildren()
    {
    }

    public int Count { get; private set; }

    /// <summary>The total length of the children's names in bytes.</summary>
    public long NameBytes { get; private set; }

    /// <summary>The zxid that last created or deleted a child.</summary>
    internal long Pzxid { get; set; }

    /// <summary>How many children were ever created. Overflows to negative numbers, as in ZooKeeper.</summary>
    internal int Created { get; set; }

    public Enumerator GetEnumerator() => new(this);

    /// <summary>Enumerates the children whose names follow a name, which need not exist.</summary>
    public Enumerator After(ReadOnlySpan<byte> name)
    {
        if (_chunkCount == 0)
            return new Enumerator(this);
        int at = FindChunk(name), index = IndexIn(_chunks[at], name);
        return new Enumerator(this, at, index >= 0 ? index : ~index - 1);
    }

    /// <summary>Returns the current children, to be enumerated without the replica's lock.</summary>
    /// <remarks>Copy-on-write: a shared chunk is copied before it changes. Readers may take snapshots concurrently, since all
    /// of them set the same flags.</remarks>
    public Snapshot TakeSnapshot()
    {
        foreach (ref var chunk in _chunks.AsSpan(0, _chunkCount))
            chunk.IsShared = true;
        return new Snapshot(this);
    }

    internal void Add(Znode child)
    {
        if (_chunkCount == 0)
            InsertChunk(0, new Chunk(new Znode[MinChunk], 0));
        var (at, index) = FindPlace(child.Name);
        if (_chunks[at].Count == MaxChunk)
        {
            Split(at, index);
            (at, index) = FindPlace(child.Name);
        }
        ref Chunk chunk = ref _chunks[at];
        if (chunk.Count == chunk.Items.Length)
            chunk.Resize(Math.Min(MaxChunk, chunk.Items.Length * 2));
        else
            chunk.Own();
        if (index < chunk.Count)
        {
            Array.Copy(chunk.Items, index, chunk.Items, index + 1, chunk.Count - index);
            _afterChanged = (at * MaxChunk) + index + 1;
        }
        chunk.Items[index] = child;
        chunk.Count++;
        Count++;
        NameBytes += child.Name.Length;
    }

    internal void Remove(Znode child)
    {
        if (!IsAfterRemoved(child, out int at, out int index))
        {
            at = FindChunk(child.Name);
            index = IndexIn(_chunks[at], child.Name);
            if (index < 0)
                throw new InvalidOperationException("no child with this name exists");
        }
        ref Chunk chunk = ref _chunks[at];
        chunk.Own();
        Count--;
        NameBytes -= child.Name.Length;
        _removedBytes += ZnodeTree.MinBytesPerZnode + child.Name.Length;
        chunk.Count--;
        Array.Copy(chunk.Items, index + 1, chunk.Items, index, chunk.Count - index);
        chunk.Items[chunk.Count] = null!;
        _afterChanged = chunk.Count == 0 || index < chunk.Count ? (at * MaxChunk) + index : (at + 1) * MaxChunk;
        if (chunk.Count == 0)
            RemoveChunk(at);
        else if (chunk.Items.Length > MinChunk && chunk.Count <= chunk.Items.Length / 4)
            chunk.Resize(chunk.Items.Length / 2);
    }

    // Children are often deleted in the order of their names: those of a queue, and the ephemerals of a closed session.
    private bool IsAfterRemoved(Znode child, out int at, out int index)
    {
        at = _afterChanged / MaxChunk;
        index = _afterChanged % MaxChunk;
        return at < _chunkCount && index < _chunks[at].Count && ReferenceEquals(_chunks[at].Items[index], child);
    }

    // Each comparison of a binary search misses the cache. But a load and sequential names add at the end, and numbers without
    // leading zeros add shortly after the previous child.
    private (int At, int Index) FindPlace(ReadOnlySpan<byte> name)
    {
        var last = _chunks[_chunkCount - 1];
        if (last.Count == 0 || last.Items[last.Count - 1].Name.SequenceCompareTo(name) < 0)
            return (_chunkCount - 1, last.Count);
        var (at, index) = Math.DivRem(_afterChanged, MaxChunk);
        if (at < _chunkCount && index > 0)
        {
            var chunk = _chunks[at];
            for (int i = index - 1; i < Math.Min(chunk.Count, index + MaxSkipped); i++)
            {
                int order = chunk.Items[i].Name.SequenceCompareTo(name);
                if (order > 0 && i >= index)
                    return (at, i);
                if (order >= 0)
                    break;
            }
        }
        at = FindChunk(name);
        index = ~IndexIn(_chunks[at], name);
        return index >= 0 ? (at, index) : throw new InvalidOperationException("a child with this name already exists");
    }

    // The last chunk that starts at or before the name, or the first chunk if there is none.
    private int FindChunk(ReadOnlySpan<byte> name)
    {
        int low = 0, high = _chunkCount - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            if (_chunks[middle].Count > 0 && _chunks[middle].Items[0].Name.SequenceCompareTo(name) > 0)
                high = middle - 1;
            else
                low = middle;
        }
        return low;
    }

    private static int IndexIn(in Chunk chunk, ReadOnlySpan<byte> name)
    {
        int low = 0, high = chunk.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            int order = chunk.Items[middle].Name.SequenceCompareTo(name);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return ~low;
    }

    // If the new child comes last, only one child moves, so that names added in order fill their chunks.
    private void Split(int at, int insertAt)
    {
        _chunks[at].Own();
        Chunk full = _chunks[at];
        int kept = insertAt == full.Count ? full.Count - 1 : full.Count / 2;
        var moved = new Znode[insertAt == full.Count ? MaxChunk : Math.Max(MinChunk, full.Count - kept + MaxChunk / 8)];
        Array.Copy(full.Items, kept, moved, 0, full.Count - kept);
        Array.Clear(full.Items, kept, full.Count - kept);
        _chunks[at].Count = kept;
        InsertChunk(at + 1, new Chunk(moved, full.Count - kept));
    }

    private void InsertChunk(int at, Chunk chunk)
    {
        if (_chunkCount == _chunks.Length)
            Array.Resize(ref _chunks, Math.Max(1, _chunks.Length * 2));
        Array.Copy(_chunks, at, _chunks, at + 1, _chunkCount - at);
        _chunks[at] = chunk;
        _chunkCount++;
    }

    private void RemoveChunk(int at)
    {
        _chunkCount--;
        Array.Copy(_chunks, at + 1, _chunks, at, _chunkCount - at);
        _chunks[_chunkCount] = default;
    }

    private struct Chunk(Znode[] items, int count)
    {
        public Znode[] Items = items;
        public int Count = count;
        public bool IsShared;

        public void Own()
        {
            if (IsShared)
                Resize(Items.Length);
        }

        public void Resize(int length)
        {
            var own = new Znode[length];
            Array.Copy(Items, own, Count);
            Items = own;
            IsShared = false;
        }
    }

    /// <summary>The children at one moment.</summary>
    /// <remarks>Without the replica's lock, only the name and the path of a child may be read, which never change.</remarks>
    public sealed class Snapshot
    {
        private const int BytesPerCopiedChunk = MaxChunk * sizeof(long);

        private readonly Chunk[] _chunks;
        private readonly ZnodeChildren _source;
        private readonly long _removedBefore;
        private readonly int _createdBefore;

        internal Snapshot(ZnodeChildren children)
        {
            _chunks = children._chunks.AsSpan(0, children._chunkCount).ToArray();
            _source = children;
            _removedBefore = children._removedBytes;
            _createdBefore = children.Created;
            Count = children.Count;
            NameBytes = children.NameBytes;
        }

        public int Count { get; }

        /// <inheritdoc cref="ZnodeChildren.NameBytes"/>
        public long NameBytes { get; }

        private bool IsOutdated => _removedBefore != _source._removedBytes || _createdBefore != _source.Created;

        /// <summary>Returns the most memory that snapshots can keep beside the tree: removed children, and replaced chunks.
        /// Needs no lock, if the result may be out of date.</summary>
        public static long MeasureRetained(IEnumerable<Snapshot> snapshots)
        {
            long bytes = 0;
            foreach (var lists in snapshots.Where(static one => one.IsOutdated).GroupBy(static one => one._source))
            {
                long removed = lists.Key._removedBytes - lists.Min(static one => one._removedBefore);
                long listed = lists.Sum(static one => one.NameBytes + ((long)ZnodeTree.MinBytesPerZnode * one.Count));
                long created = lists.Max(one => unchecked((uint)(lists.Key.Created - one._createdBefore)));
                // Snapshots of the same moment share their chunks.
                long chunks = lists.DistinctBy(static one => (one._removedBefore, one._createdBefore))
                    .Sum(static one => (long)one._chunks.Length);
                long replacedChunks = Math.Min(chunks, created + (removed / ZnodeTree.MinBytesPerZnode));
                bytes += Math.Min(removed, listed) + (BytesPerCopiedChunk * replacedChunks);
            }
            return bytes;
        }

        /// <summary>The children whose names follow a name, which need not exist; all for an empty name.</summary>
        public IEnumerable<Znode> After(byte[] name)
        {
            int low = 0, high = _chunks.Length;
            while (low < high)
            {
                int middle = (low + high) / 2;
                if (_chunks[middle].Items[_chunks[middle].Count - 1].Name.SequenceCompareTo(name) <= 0)
                    low = middle + 1;
                else
                    high = middle;
            }
            for (int chunk = low; chunk < _chunks.Length; chunk++)
            {
                for (int i = 0; i < _chunks[chunk].Count; i++)
                {
                    if (chunk > low || _chunks[chunk].Items[i].Name.SequenceCompareTo(name) > 0)
                        yield return _chunks[chunk].Items[i];
                }
            }
        }

        public IEnumerable<Znode> Children
        {
            get
            {
                foreach (var chunk in _chunks)
                {
                    for (int i = 0; i < chunk.Count; i++)
                        yield return chunk.Items[i];
                }
            }
        }
    }

    /// <summary>Invalid after a child is added or removed.</summary>
    public struct Enumerator
    {
        private readonly ZnodeChildren _children;
        private int _chunk;
        private int _index;

        internal Enumerator(ZnodeChildren children, int chunk = 0, int previous = -1)
        {
            _children = children;
            _chunk = chunk;
            _index = previous;
        }

        public readonly Znode Current => _children._chunks[_chunk].Items[_index];

        public bool MoveNext()
        {
            if (_chunk >= _children._chunkCount)
                return false;
            if (++_index < _children._chunks[_chunk].Count)
                return true;
            _chunk++;
            _index = 0;
            return _chunk < _children._chunkCount;
        }
    }
}
