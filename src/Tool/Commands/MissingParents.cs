using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary>Creates the <see cref="NewParents"/> of a znode.</summary>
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
        var parents = await NewParents.PlanAsync(client, path, named, cancellationToken);
        if (parents.Missing.Count == 0)
            return;
        var options = new CreateOptions { Acl = parents.Acl ?? throw parents.Nearest.Failure(remedy) };
        foreach (string parent in parents.Missing)
        {
            if (parent == "/")
                await client.EnsurePathAsync(parent, options, cancellationToken);
            else
                await IdempotentWrite.CreateAsync(client, parent, options, cancellationToken);
        }
        if (parents.Warning is { } warning)
            Messages.Warning($"{warning}; 'acl' protects them");
    }
}
