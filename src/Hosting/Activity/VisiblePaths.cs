using System.Text;
using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.Hosting.Activity;

/// <summary>Decides which paths a reader may see: those that it could find by listing children, from a path that it has named.
/// </summary>
internal sealed class VisiblePaths(Replica replica, string root, Identity[] reader)
{
    private readonly byte[] _root = Encoding.UTF8.GetBytes(root);
    private readonly bool _isSuperuser = AccessRules.IsSuperuser(reader);

    /// <summary>Whether the reader may see a path that is in use now. A watch can have the path of a missing znode, which is
    /// visible if the reader may list its parent.</summary>
    public bool Contains(string path)
    {
        ReadOnlySpan<byte> bytes = Encoding.UTF8.GetBytes(path);
        if (!ZnodePath.IsAtOrBelow(bytes, _root))
            return false;
        if (_isSuperuser)
            return true;
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            var node = tree.Find(bytes) ?? tree.Find(bytes = ZnodePath.ParentOf(bytes));
            return node is not null && MayReach(tree, node, bytes);
        }
    }

    /// <summary>Returns a valid path as the reader may see it; null if it is outside the root, or may not be read.</summary>
    /// <param name="path">The path.</param>
    /// <param name="zxid">The zxid at which the path was used.</param>
    /// <param name="isBelow">Set if the result is an ancestor. The ACLs of deleted znodes are unknown, so a missing znode is named
    /// only if the reader could list its parent at that zxid.</param>
    public string? Find(ReadOnlySpan<byte> path, long zxid, ref bool isBelow)
    {
        if (!ZnodePath.IsAtOrBelow(path, _root))
            return null;
        if (_isSuperuser)
            return Encoding.UTF8.GetString(path);
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            var existing = path;
            Znode? node;
            while ((node = tree.Find(existing)) is null)
                existing = ZnodePath.ParentOf(existing);
            if (!MayReach(tree, node, existing))
                return null;
            bool couldList = existing.Length == ZnodePath.ParentOf(path).Length && node.Czxid <= zxid
                && (node.Aversion == 0 || tree.LastAclZxid <= zxid);
            int length = couldList ? path.Length : Math.Max(existing.Length, _root.Length);
            isBelow |= length < path.Length;
            return Encoding.UTF8.GetString(path[..length]);
        }
    }

    /// <summary>The row of a path in the report. Sequential znodes share one, since each of them is used only a few times.
    /// </summary>
    public string? FindRow(ReadOnlySpan<byte> path, long zxid, bool isBelow)
    {
        if (Find(path, zxid, ref isBelow) is not { } visible)
            return null;
        bool isSequential = visible.Length > Math.Max(root.Length, ZnodePath.SequenceLength)
            && !visible.AsSpan(^ZnodePath.SequenceLength).ContainsAnyExceptInRange('0', '9');
        return isBelow ? Paths.Child(visible, BusyPath.AnyName)
            : isSequential ? Paths.Child(Paths.Parent(visible)!, BusyPath.AnyName)
            : visible;
    }

    private bool MayReach(ZnodeTree tree, Znode node, ReadOnlySpan<byte> path)
    {
        for (; AccessRules.Allows(tree.Acls[node.AclId], Permissions.Read, reader); path = ZnodePath.ParentOf(path))
        {
            if (path.Length <= _root.Length || node.Parent is null)
                return true;
            node = node.Parent;
        }
        return false;
    }
}
