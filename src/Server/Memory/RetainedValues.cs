using System.Runtime.InteropServices;
using Coordination.Engine.Tree;

namespace Coordination.Server.Memory;

/// <summary>The data of a znode that a response sends from the tree's own array.</summary>
/// <param name="Data">The result of <see cref="Znode.ShareData"/>.</param>
/// <param name="Node">The znode; null if it is unknown.</param>
internal readonly record struct SharedValue(ReadOnlyMemory<byte> Data, Znode? Node)
{
    /// <summary>The caller holds the replica's lock.</summary>
    public static SharedValue Of(Znode node) => new(node.ShareData(), node);
}

/// <summary>Counts the values and lists that unsent responses keep alive. Each counts once, and only after the tree has dropped
/// it.</summary>
/// <remarks>The lock is taken last.</remarks>
internal sealed class RetainedValues
{
    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], Entry> _values = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<ZnodeChildren.Snapshot> _lists = [];
    private long _bytes;
    private long _listBytes;

    public long Bytes => Volatile.Read(ref _bytes) + Volatile.Read(ref _listBytes);

    public void Hold(ZnodeChildren.Snapshot list)
    {
        lock (_lock)
            _lists.Add(list);
    }

    /// <remarks>What the list has retained counts until <see cref="RefreshLists"/>.</remarks>
    public void Release(ZnodeChildren.Snapshot list)
    {
        lock (_lock)
            _lists.Remove(list);
    }

    public void RefreshLists()
    {
        lock (_lock)
            _listBytes = _lists.Count == 0 ? 0 : ZnodeChildren.Snapshot.MeasureRetained(_lists);
    }

    public void Hold(in SharedValue value)
    {
        byte[] array = ArrayOf(value);
        lock (_lock)
        {
            ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_values, array, out _);
            entry.Node ??= value.Node;
            entry.Holders++;
        }
    }

    public void Release(in SharedValue value)
    {
        byte[] array = ArrayOf(value);
        lock (_lock)
        {
            ref var entry = ref CollectionsMarshal.GetValueRefOrNullRef(_values, array);
            entry.Holders--;
            if (entry.Holders > 0)
                return;
            if (entry.IsCounted)
                _bytes -= array.Length;
            _values.Remove(array);
        }
    }

    /// <summary>Returns the memory of a held value that counts in <see cref="Bytes"/>.</summary>
    public long BytesOf(in SharedValue value)
    {
        byte[] array = ArrayOf(value);
        lock (_lock)
            return _values.GetValueOrDefault(array).IsCounted ? array.Length : 0;
    }

    /// <summary>Begins to count the values that the tree has dropped since the last call.</summary>
    public void Refresh()
    {
        RefreshLists();
        lock (_lock)
        {
            foreach (var (array, entry) in _values)
            {
                if (entry.IsCounted || entry.Node?.Stores(array) == true)
                    continue;
                CollectionsMarshal.GetValueRefOrNullRef(_values, array).IsCounted = true;
                _bytes += array.Length;
            }
        }
    }

    private static byte[] ArrayOf(in SharedValue value) =>
        MemoryMarshal.TryGetArray(value.Data, out var segment) ? segment.Array! : throw new ArgumentException("no array");

    private record struct Entry(Znode? Node, int Holders, bool IsCounted);
}
