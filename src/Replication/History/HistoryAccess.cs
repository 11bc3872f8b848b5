using Coordination.Engine;
using Coordination.Engine.Security;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Replication.History;

/// <summary>Applies ACLs to the history.</summary>
/// <remarks>The reader needs the permission to read the znode that has the path now, or else its nearest ancestor. If the changed
/// znode was deleted since, the ACL that it had at the time applies, too: otherwise a client could read its data by creating the
/// path again.</remarks>
internal sealed class HistoryAccess(Replica replica, Identity[] reader)
{
    /// <summary>Whether the current tree allows the reader to see a change.</summary>
    /// <param name="path">The path of the change.</param>
    /// <param name="zxid">Its zxid, which the replica has applied.</param>
    /// <param name="needsPastAcl">Whether the ACL at the time of the change must allow it, too.</param>
    public bool AllowsNow(ReadOnlySpan<byte> path, long zxid, out bool needsPastAcl)
    {
        needsPastAcl = false;
        if (AccessRules.IsSuperuser(reader))
            return true;
        using (replica.Lock.EnterRead())
        {
            var tree = replica.State.Tree;
            var node = tree.Find(path);
            // With the same zxid, a multi may have deleted the changed znode and created this one.
            needsPastAcl = node is null || node.Czxid >= zxid;
            while (node is null)
                node = tree.Find(path = ZnodePath.ParentOf(path));
            return AccessRules.Allows(tree.Acls[node.AclId], Permissions.Read, reader);
        }
    }

    public bool Allows(ReadOnlySpan<byte> encodedAcl) => AccessRules.Allows(AclTable.Decode(encodedAcl), Permissions.Read, reader);
}
