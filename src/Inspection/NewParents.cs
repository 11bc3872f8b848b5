using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Copying;
using Coordination.Protocol;

namespace Coordination.Inspection;

/// <summary>The missing parents of a new znode, including the root of the connection string. They are as protected as the nearest
/// existing znode, because an open parent lets every client replace a protected znode, or add siblings.</summary>
/// <param name="Missing">The parents, from the top.</param>
/// <param name="Nearest">The ACL above them.</param>
/// <param name="Named">The ACL that the caller has named for the new znode; null for none.</param>
internal sealed record NewParents(IReadOnlyList<string> Missing, ParentAcl Nearest, IReadOnlyList<Acl>? Named)
{
    /// <summary>Their ACL; null if none can be chosen.</summary>
    public IReadOnlyList<Acl>? Acl => Nearest.ForParents(Named);

    /// <summary>A warning if the parents are more open than the caller has asked for; otherwise null.</summary>
    public string? Warning => Missing.Count > 0 && Named is not null && !DerivedAcl.IsOpen(Named) && Acl!.Any(LetsAnyoneCreate)
        ? $"every client may change the new parents {string.Join(", ", Missing)}"
        : null;

    /// <param name="client">The client.</param>
    /// <param name="path">The new znode. For the root, the root itself counts as a parent.</param>
    /// <param name="named">The ACL that the caller has named for the new znode; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="max">The maximum number of missing parents.</param>
    public static async Task<NewParents> PlanAsync(
        ICoordinationClient client, string path, IReadOnlyList<Acl>? named, CancellationToken cancellationToken,
        int max = int.MaxValue)
    {
        var missing = new List<string>();
        // Any child stands for the root's own path, whose parents have to exist, too.
        for (string child = path == "/" ? "/child" : path; child != "/"; child = missing[0])
        {
            try
            {
                return new NewParents(missing, await ParentAcl.ReadAsync(client, child, cancellationToken), named);
            }
            catch (NoNodeException)
            {
                if (missing.Count == max)
                    throw new OperationException(FailureKind.Invalid, $"more than {max} parents of the path do not exist");
                missing.Insert(0, Paths.Parent(child)!);
            }
        }
        return new NewParents(missing, await ParentAcl.ReadAboveRootAsync((CoordinationClient)client, cancellationToken), named);
    }

    /// <summary>The znodes to create.</summary>
    /// <exception cref="OperationException">No ACL can be chosen for them.</exception>
    public List<ZnodeContent> Contents() =>
    [
        .. Missing.Select(parent => new ZnodeContent(parent, default, Acl ?? throw Nearest.Failure("create the parents first"))),
    ];

    private static bool LetsAnyoneCreate(Acl entry) =>
        entry.Identity == Identity.Anyone && entry.Permissions.HasFlag(Permissions.Create);
}
