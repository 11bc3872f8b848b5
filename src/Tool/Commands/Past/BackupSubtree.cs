using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Client;
using Coordination.Engine;
using Coordination.Engine.Tree;
using Coordination.Inspection.Copying;
using Coordination.Storage.Backups;
using Coordination.ZooKeeperFrontend.History;

namespace Coordination.Tool.Commands.Past;

/// <summary>Reads the persistent znodes of a subtree from a backup.</summary>
internal static class BackupSubtree
{
    /// <summary>Reads the backup to its end, which checks it.</summary>
    /// <param name="backup">The backup.</param>
    /// <param name="root">The root of the connection string.</param>
    /// <param name="path">The subtree. It and the returned paths are below that root.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    public static async IAsyncEnumerable<ZnodeContent> ReadAsync(
        BackupReader backup, string root, string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        byte[] top = Encoding.UTF8.GetBytes(ChrootPath.ToServer(root, path));
        while (await backup.ReadAsync(cancellationToken) is { } rows)
        {
            foreach (var znode in rows.Znodes)
            {
                if (!ZnodePath.IsAtOrBelow(znode.Path.Span, top) || EphemeralType.SessionOf(znode.EphemeralOwner) != 0)
                    continue;
                // A copy, so that the plan does not keep the other znodes of the block in memory.
                yield return new ZnodeContent(
                    ChrootPath.ToClient(root, Encoding.UTF8.GetString(znode.Path.Span)), znode.Data?.ToArray(),
                    AclTable.Decode(znode.Acl.Span), znode.CreatedChildren > 0)
                {
                    Counter = znode.CreatedChildren,
                    Creation = (znode.Czxid, znode.Ctime),
                    Options = PastZnodes.OptionsOf(znode.EphemeralOwner),
                };
            }
        }
    }
}
