using Coordination.Client;
using Coordination.Engine.Tree;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.Server.History;

namespace Coordination.ZooKeeperFrontend.History;

/// <summary>Decides what <c>undo</c> and the console can restore of the znodes that a search of the log has found.</summary>
internal static class PastZnodes
{
    /// <summary>The mode of a znode that has an owner other than a session.</summary>
    public static CreateOptions OptionsOf(long owner) =>
        owner == EphemeralType.Container ? CreateOptions.Container
        : EphemeralType.IsTimeToLive(owner)
            ? CreateOptions.WithTimeToLive(TimeSpan.FromMilliseconds(EphemeralType.TimeToLiveOf(owner)))
        : CreateOptions.Persistent;

    /// <summary>Adds a znode to an earlier state, or the reason why it cannot be restored.</summary>
    /// <param name="tree">The state.</param>
    /// <param name="znode">The znode.</param>
    /// <param name="saved">Supplies what is older than the log; null if nothing does.</param>
    /// <param name="advice">Follows the statement that the log does not reach back far enough.</param>
    public static void Add(EarlierTree tree, PastZnode znode, ZnodeContent? saved = null, string advice = "")
    {
        bool lacksData = znode.DataStatus == PastValue.OutsideLog, lacksAcl = znode.AclStatus == PastValue.OutsideLog;
        if (!znode.Existed || EphemeralType.SessionOf(znode.Owner) != 0)
        {
            tree.Absent.Add(znode.Path);
        }
        else if (lacksData && saved is null)
        {
            tree.Gaps.Add($"the log does not reach back to the write of their data{advice}", FailureKind.Conflict, znode.Path);
        }
        else if (znode.DataStatus == PastValue.Withheld)
        {
            tree.Gaps.Add(
                "their ACLs are older than the log, so only the superuser may read their data", FailureKind.AccessDenied,
                znode.Path);
        }
        else
        {
            var acl = lacksAcl ? saved?.Acl : znode.Acl;
            tree.Add(new ZnodeContent(znode.Path, lacksData ? saved!.Data : znode.Data, acl ?? [])
            {
                HasUnknownAcl = acl is null && znode.AclStatus != PastValue.Unchanged,
                LastAcl = znode.LastAclStatus == PastValue.Unchanged ? acl : znode.LastAcl,
                Creation = znode.Czxid != 0 ? (znode.Czxid, znode.Ctime) : saved?.Creation,
                KeepsData = znode.DataStatus == PastValue.Unchanged,
                KeepsAcl = znode.AclStatus == PastValue.Unchanged,
                Options = saved?.Options ?? OptionsOf(znode.Owner),
            });
        }
    }
}
