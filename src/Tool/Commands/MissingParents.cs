using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>Creates the missing parents of a new znode, including the root of the connection string. They are as protected as the
/// nearest existing znode, because an open parent lets every client replace a protected znode, or add siblings.</summary>
internal static class MissingParents
{
    /// <param name="client">The client.</param>
    /// <param name="path">The new znode. For the root, this method creates the root itself.</param>
    /// <param name="named">The ACL that the user has named for the new znode; null for none.</param>
    /// <param name="remedy">What the user can do if the ACL above the parents cannot be copied.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task CreateAsync(
        ICoordinationClient client, string path, IReadOnlyList<Acl>? named, string remedy, CancellationToken cancellationToken)
    {
        var (missing, nearest) = await FindAsync(client, path, cancellationToken);
        if (missing.Count == 0)
            return;
        var acl = nearest.ForParents(named)
            ?? throw nearest.Failure(named is null ? remedy : "pass an --acl that lets you create children");
        var options = new CreateOptions { Acl = acl };
        foreach (string parent in missing)
        {
            if (parent == "/")
                await client.EnsurePathAsync(parent, options, cancellationToken);
            else
                await IdempotentWrite.CreateAsync(client, parent, options, cancellationToken);
        }
        if (named is not null && !DerivedAcl.IsOpen(named) && acl.Any(LetsAnyoneCreate))
            Messages.Warning($"every client may change the new parents {string.Join(", ", missing)}; 'acl' protects them");
    }

    private static bool LetsAnyoneCreate(Acl entry) =>
        entry.Identity == Identity.Anyone && entry.Permissions.HasFlag(Permissions.Create);

    /// <returns>The missing parents from the top, and the ACL above them.</returns>
    private static async Task<(List<string> Missing, ParentAcl Nearest)> FindAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var missing = new List<string>();
        // Any child stands for the root's own path, whose parents have to exist, too.
        for (string child = path == "/" ? "/child" : path; child != "/"; child = missing[0])
        {
            try
            {
                return (missing, await ParentAcl.ReadAsync(client, child, cancellationToken));
            }
            catch (NoNodeException)
            {
                missing.Insert(0, Paths.Parent(child)!);
            }
        }
        return (missing, await ParentAcl.ReadAboveRootAsync((CoordinationClient)client, cancellationToken));
    }
}
