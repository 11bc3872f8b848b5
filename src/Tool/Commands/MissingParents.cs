using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>Creates the parents for <c>create --parents</c>.</summary>
/// <remarks>An open parent lets every client replace a protected znode, or add siblings. The znode's own ACL does not suffice for
/// its parents, since it need not let this client create children. That of the nearest existing ancestor does.</remarks>
internal static class MissingParents
{
    public static async Task CreateAsync(
        ICoordinationClient client, string path, IReadOnlyList<Acl> acl, CancellationToken cancellationToken)
    {
        var (missing, inherited) = await FindAsync(client, path, cancellationToken);
        if (missing.Count == 0)
            return;
        bool isOpen = acl.Contains(Acl.Open);
        bool isBelowOpen = inherited is not null && inherited.Any(LetsAnyoneCreate);
        if (inherited is not null && !isOpen && !isBelowOpen)
        {
            var options = new CreateOptions { Acl = [.. inherited.Union(acl)] };
            foreach (string parent in missing)
                await IdempotentWrite.CreateAsync(client, parent, options, cancellationToken);
            return;
        }
        await client.EnsurePathAsync(missing[^1], cancellationToken: cancellationToken);
        if (!isOpen || !isBelowOpen)
            Messages.Warning($"every client may change the new parents {string.Join(", ", missing)}; 'acl' protects them");
    }

    private static bool LetsAnyoneCreate(Acl entry) =>
        entry.Identity == Identity.Anyone && entry.Permissions.HasFlag(Permissions.Create);

    /// <returns>The missing parents from the top, and the ACL above them. That is null if the client cannot copy it.</returns>
    private static async Task<(List<string> Missing, IReadOnlyList<Acl>? Inherited)> FindAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var missing = new List<string>();
        for (string? parent = Paths.Parent(path); parent is not null; parent = Paths.Parent(parent))
        {
            try
            {
                return (missing, await DerivedAcl.CopyAsync(client, parent, cancellationToken));
            }
            catch (NoNodeException)
            {
                missing.Insert(0, parent);
            }
            catch (AccessDeniedException)
            {
                return (missing, null);
            }
        }
        // The root of the connection string is missing, too.
        return (missing, [Acl.Open]);
    }
}
