using System.Runtime.InteropServices;

namespace Coordination.Engine.Tree;

/// <summary>The lengths of the long paths in a table.</summary>
/// <remarks>A write looks up each ancestor of its znode, and a lookup hashes the whole path. That is quadratic in the depth, so
/// long ancestors are looked up only if the table has a path of their length.</remarks>
internal sealed class PathLengths
{
    private const int MaxShort = 256;

    private readonly Dictionary<int, int> _counts = [];

    public bool MayContain(ReadOnlySpan<byte> path) => path.Length <= MaxShort || _counts.ContainsKey(path.Length);

    public void Add(ReadOnlySpan<byte> path)
    {
        if (path.Length > MaxShort)
            CollectionsMarshal.GetValueRefOrAddDefault(_counts, path.Length, out _)++;
    }

    public void Remove(ReadOnlySpan<byte> path)
    {
        if (path.Length > MaxShort && --_counts[path.Length] == 0)
            _counts.Remove(path.Length);
    }

    public void Clear() => _counts.Clear();
}
