using System.Text;
using Coordination.Client;
using Coordination.Engine.Security;
using Coordination.Inspection;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Server;
using Znode = Coordination.Engine.Tree.Znode;
using ZnodeChildren = Coordination.Engine.Tree.ZnodeChildren;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Searches the tree in memory for the console, with the ACLs of a reader.</summary>
/// <remarks>The lock is held for one znode at a time, so a result combines different moments.</remarks>
internal sealed class ReplicaTree(Replica replica)
{
    private static readonly Permissions[] s_changing =
        [Permissions.Write, Permissions.Create, Permissions.Delete, Permissions.Admin];

    /// <summary>Lists a znode and its descendants as <see cref="TreeReader"/> does.</summary>
    public IEnumerable<TreeZnode> Walk(string root, Identity[] reader, CancellationToken cancellationToken)
    {
        var (rootStat, rootChildren) = Open(root, reader);
        yield return new TreeZnode(root, root, 0, true, rootStat, default, []);
        var levels = new Stack<(string Path, IEnumerator<Znode> Children)>([(root, rootChildren.Children.GetEnumerator())]);
        while (levels.TryPeek(out var level))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!level.Children.MoveNext())
            {
                levels.Pop();
                continue;
            }
            var node = level.Children.Current;
            if (!TryRead(node, reader, out var stat, out var children))
                continue;
            string name = Encoding.UTF8.GetString(node.Name);
            string path = Paths.Child(level.Path, name);
            yield return new TreeZnode(path, name, levels.Count, false, stat, default, []);
            if (children is not null)
                levels.Push((path, children.Children.GetEnumerator()));
        }
    }

    public IEnumerable<string> ListChildren(string path, Identity[] reader, string after, string search)
    {
        char[] buffer = [];
        foreach (var child in Open(path, reader).Children.After(Encoding.UTF8.GetBytes(after)))
        {
            if (buffer.Length < child.Name.Length)
                buffer = new char[2 * child.Name.Length];
            var name = buffer.AsSpan(0, Encoding.UTF8.GetChars(child.Name, buffer));
            if (name.Contains(search, StringComparison.OrdinalIgnoreCase))
                yield return name.ToString();
        }
    }

    /// <returns>The permissions for changes; null if the znode does not exist.</returns>
    public Permissions? PermissionsOf(string path, Identity[] user)
    {
        using (replica.Lock.EnterRead())
        {
            if (replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)) is not { } node)
                return null;
            var granted = Permissions.None;
            foreach (var permission in s_changing)
                granted |= AccessRules.Allows(replica.State.Tree.Acls[node.AclId], permission, user) ? permission : 0;
            return granted;
        }
    }

    private (Stat Stat, ZnodeChildren.Snapshot Children) Open(string path, Identity[] reader)
    {
        using (replica.Lock.EnterRead())
        {
            var node = replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)) ?? throw new NoNodeException("getChildren", path);
            return MayRead(node, reader)
                ? (node.Stat, node.Children.TakeSnapshot())
                : throw new AccessDeniedException("getChildren", path);
        }
    }

    // False if the znode was deleted. It has no Stat if it may not be read.
    private bool TryRead(Znode node, Identity[] reader, out Stat? stat, out ZnodeChildren.Snapshot? children)
    {
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            stat = !node.IsDeleted && MayRead(node, reader) ? node.Stat : null;
            children = stat is { NumChildren: > 0 } ? node.Children.TakeSnapshot() : null;
            return !node.IsDeleted;
        }
    }

    private bool MayRead(Znode node, Identity[] reader) =>
        AccessRules.Allows(replica.State.Tree.Acls[node.AclId], Permissions.Read, reader);
}
