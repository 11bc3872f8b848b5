using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Server.Memory;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Keeps the lists of children that clients read page by page, as of the zxid of the first page.</summary>
/// <remarks>A list is a snapshot, so it costs memory only for what has changed since. That counts in the budget, up to a quarter
/// of it. The number of lists and of their children is bounded, too. A list is dropped after a minute without use.</remarks>
internal sealed class ChildListCache : IDisposable
{
    private const int MaxLists = 256;
    private const long MaxChildren = 8_000_000;

    private static readonly TimeSpan _idleTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Znode Parent, long Zxid), LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _byLastUse = new();
    private readonly TimeProvider _time;
    private readonly MemoryBudget _memory;
    private long _countedBytes;
    private long _children;

    public ChildListCache(TimeProvider time, MemoryBudget memory)
    {
        _time = time;
        _memory = memory;
        memory.Checking += Check;
    }

    /// <inheritdoc/>
    public void Dispose() => _memory.Checking -= Check;

    public void Add(Znode parent, long zxid, ChildList list)
    {
        lock (_lock)
        {
            if (_entries.ContainsKey((parent, zxid)))
                return;
            _entries.Add((parent, zxid), _byLastUse.AddLast(new Entry(parent, zxid, list, _time.GetTimestamp())));
            _children += list.Children.Count;
            while (_entries.Count > 1 && (_entries.Count > MaxLists || _children > MaxChildren))
                Remove(_byLastUse.First!.Value);
        }
    }

    public ChildList? Find(Znode parent, long zxid)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue((parent, zxid), out var entry))
                return null;
            _byLastUse.Remove(entry);
            entry.Value = entry.Value with { LastUsed = _time.GetTimestamp() };
            _byLastUse.AddLast(entry);
            return entry.Value.List;
        }
    }

    private void Check()
    {
        lock (_lock)
        {
            // No request can continue the list of a deleted znode.
            var unused = _byLastUse.Where(entry => entry.Parent.IsDeleted || _time.GetElapsedTime(entry.LastUsed) >= _idleTimeout);
            foreach (var entry in unused.ToList())
                Remove(entry);
            long bytes = Measure(_byLastUse);
            while (bytes > _memory.Shares.ChildLists)
            {
                Remove(_byLastUse.MaxBy(static entry => Measure([entry])));
                bytes = Measure(_byLastUse);
            }
            _memory.AddUnowned(bytes - _countedBytes);
            _countedBytes = bytes;
        }
    }

    private static long Measure(IEnumerable<Entry> entries) =>
        ZnodeChildren.Snapshot.MeasureRetained(entries.Select(static entry => entry.List.Children));

    private void Remove(Entry entry)
    {
        _byLastUse.Remove(_entries[(entry.Parent, entry.Zxid)]);
        _entries.Remove((entry.Parent, entry.Zxid));
        _children -= entry.List.Children.Count;
    }

    private readonly record struct Entry(Znode Parent, long Zxid, ChildList List, long LastUsed);
}

/// <summary>The children of a znode, and the ACL that it had when they were listed.</summary>
internal sealed record ChildList(ZnodeChildren.Snapshot Children, Acl[] Acl);
