using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Grains.Znodes;

/// <summary>The data and the Stat that a znode had when its grain read it. Created under the replica's lock.</summary>
/// <remarks>It shares the tree's array, which no later set overwrites. Orleans passes a response to a caller in the same process
/// without copying it, so callers get only copies of that array.</remarks>
internal sealed class ZnodeState(ReadOnlySpan<byte> path, Znode node)
{
    private readonly ZnodeVersion _version = new(path, node);
    private readonly ReadOnlyMemory<byte> _data = node.ShareData();
    private readonly bool _hasData = node.HasData;

    public Stat Stat { get; } = node.Stat;

    /// <summary>The tree's znode; null if it was changed or deleted since. The caller holds the replica's lock.</summary>
    public Znode? Unchanged => _version.IsCurrent ? node : null;

    /// <summary>Needs no lock.</summary>
    public byte[]? CopyData() => _hasData ? _data.ToArray() : null;
}
