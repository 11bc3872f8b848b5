using Coordination.Engine.Tree;
using Coordination.Inspection.Scheduling;
using Coordination.Server;

namespace Coordination.Hosting.Monitoring;

/// <summary>Receives a znode under the replica's lock. It must keep neither the znode nor its data.</summary>
/// <param name="parent">The path of the parent; empty for the root.</param>
/// <param name="node">The znode.</param>
/// <returns>The bytes that it has searched or copied.</returns>
internal delegate int ZnodeVisitor(ReadOnlySpan<byte> parent, Znode node);

/// <summary>Walks the tree in short steps, parents first. It omits znodes with very long paths.</summary>
/// <remarks>Between two steps its position is only a path, so it keeps no deleted znode alive.</remarks>
internal sealed class TreeCursor(Replica replica)
{
    public const int ZnodesPerStep = 1024;

    private const int BytesPerZnode = 256;

    // Later znodes are omitted, so that no writer can prolong the walk.
    private readonly long _lastZxid = replica.LastZxid;
    private readonly byte[] _path = new byte[QueueSurvey.MaxPathLength];
    private int _length;
    // The name of the last visited child of Parent; empty if there is none.
    private byte[] _after = [];

    public bool IsAtEnd { get; private set; }

    private ReadOnlySpan<byte> Parent => _path.AsSpan(0, _length);

    public void Advance(ZnodeVisitor visit)
    {
        replica.Lock.YieldToWriter();
        using var scope = replica.Lock.EnterRead();
        var parent = FindParent();
        ReadOnlySpan<byte> after = _after;
        var children = parent.Children.After(after);
        for (int work = 0; work < ZnodesPerStep && !IsAtEnd; work++)
        {
            if (children.MoveNext())
            {
                var node = children.Current;
                after = node.Name;
                if (_length + 1 + after.Length > _path.Length || node.Czxid > _lastZxid)
                    continue;
                work += visit(Parent, node) / BytesPerZnode;
                if (node.ChildCount == 0)
                    continue;
                Append(node.Name);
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
        _path[_length] = (byte)'/';
        name.CopyTo(_path.AsSpan(_length + 1));
        _length += 1 + name.Length;
    }

    // If the parent was deleted, the walk continues with its next sibling.
    private Znode FindParent()
    {
        while (_length > 0)
        {
            if (replica.State.Tree.Find(Parent) is { } parent)
                return parent;
            int slash = Parent.LastIndexOf((byte)'/');
            _after = Parent[(slash + 1)..].ToArray();
            _length = slash;
        }
        return replica.State.Tree.Root;
    }
}
