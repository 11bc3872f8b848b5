using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <param name="Path">The root of the subtree.</param>
/// <param name="Bytes">The length of all data in it.</param>
/// <param name="Znodes">How many znodes it has, the root included.</param>
internal sealed record TreeSize(string Path, long Bytes, long Znodes) : JsonRecord;

/// <summary>Adds up the sizes of subtrees and keeps the largest ones.</summary>
/// <param name="maxDepth">How many levels of subtrees count; null for the sizes of single znodes.</param>
/// <param name="count">How many are kept.</param>
internal sealed class TreeSizes(int? maxDepth, int count)
{
    // The smallest first, which is the one to drop. Of equal sizes, the longer path comes first.
    private readonly PriorityQueue<TreeSize, TreeSize> _largest = new(Comparer<TreeSize>.Create(static (one, other) =>
        one.Bytes != other.Bytes ? one.Bytes.CompareTo(other.Bytes)
        : one.Znodes != other.Znodes ? one.Znodes.CompareTo(other.Znodes)
        : string.CompareOrdinal(other.Path, one.Path)));

    // The subtrees that contain the current znode, from the root down.
    private readonly Stack<TreeSize> _open = new();

    /// <summary>Adds the next znode in the order of <see cref="TreeReader"/>.</summary>
    public void Add(TreeZnode znode)
    {
        CloseTo(znode.Depth);
        var size = new TreeSize(znode.Path, znode.Stat?.DataLength ?? 0, 1);
        if (maxDepth is null)
            Keep(size);
        else
            _open.Push(size);
    }

    /// <summary>The largest ones, in descending order, when all znodes are added.</summary>
    public IEnumerable<TreeSize> Largest()
    {
        CloseTo(0);
        return _largest.UnorderedItems.Select(static item => item.Element).OrderDescending(_largest.Comparer);
    }

    private void CloseTo(int depth)
    {
        while (_open.Count > depth)
        {
            var closed = _open.Pop();
            if (_open.TryPop(out var parent))
                _open.Push(parent with { Bytes = parent.Bytes + closed.Bytes, Znodes = parent.Znodes + closed.Znodes });
            if (_open.Count <= maxDepth)
                Keep(closed);
        }
    }

    private void Keep(TreeSize size)
    {
        _largest.Enqueue(size, size);
        if (_largest.Count > count)
            _largest.Dequeue();
    }
}
