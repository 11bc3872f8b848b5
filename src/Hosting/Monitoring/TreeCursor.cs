using Coordination.Engine.Tree;
using Coordination.Server;

namespace Coordination.Hosting.Monitoring;

/// <summary>Receives a znode under the replica's lock. It must keep neither the znode nor its data.</summary>
/// <param name="parent">The path of the parent; empty for the root.</param>
/// <param name="node">The znode.</param>
/// <returns>The bytes that it has searched or copied.</returns>
internal delegate int ZnodeVisitor(ReadOnlySpan<byte> parent, Znode node);

/// <summary>Walks the tree in short steps, parents first.</summary>
/// <remarks>Between two steps its position is only a path, so it keeps no deleted znode alive.</remarks>
internal sealed class TreeCursor(Replica replica)
{
    public const int ZnodesPerStep = 1024;

    private const int BytesPerZnode = 256;

    // Later znodes are omitted, so that no writer can prolong the walk.
    private readonly long _lastZxid = replica.LastZxid;
    private byte[] _path = [];
    private int _length;
    // The name of the last visited child of Parent; empty if there is none.
    private byte[] _after = [];

    public bool IsAtEnd { get; private set; }

    private ReadOnlySpan<byte> Parent => _path.AsSpan(0, _length);

    public void Advance(ZnodeVisitor visit)
    {
        replica.Lock.YieldToWriter();
        using var scope = replica.Lock.EnterRead();
        var parent = _length == 0 ? replica.State.Tree.Root : replica.State.Tree.Find(Parent);
        if (parent is null)
        {
            LeaveDeletedParent();
            return;
        }
        ReadOnlySpan<byte> after = _after;
        var children = parent.Children.After(after);
        for (int work = 0; work < ZnodesPerStep && !IsAtEnd; work++)
        {
            if (children.MoveNext())
            {
                var node = children.Current;
                after = node.Name;
                if (node.Czxid > _lastZxid)
                    continue;
                work += visit(Parent, node) / BytesPerZnode;
                if (node.ChildCount == 0)
                    continue;
                Append(node.Name);
                work += node.Name.Length / BytesPerZnode;
                parent = node;
                after = [];
                children = node.Children.GetEnumerator();
            }
            else if (parent.Parent is { } above)
            {
                after = parent.Name;
                _length -= 1 + after.Length;
                parent = above;
                children = above.Children.After(after);
            }
            else
                IsAtEnd = true;
        }
        _after = after.ToArray();
    }

    private void Append(ReadOnlySpan<byte> name)
    {
        int length = _length + 1 + name.Length;
        if (length > _path.Length)
            Array.Resize(ref _path, 2 * length);
        _path[_length] = (byte)'/';
        name.CopyTo(_path.AsSpan(_length + 1));
        _length = length;
    }

    // The walk continues with its next sibling. A step leaves only one level, because a deleted subtree can have any depth.
    private void LeaveDeletedParent()
    {
        int slash = Parent.LastIndexOf((byte)'/');
        _after = Parent[(slash + 1)..].ToArray();
        _length = slash;
    }
}
