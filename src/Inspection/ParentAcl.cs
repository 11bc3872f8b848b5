using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Inspection;

/// <summary>The ACL of an existing znode, which the tool and the HTTP API give the znodes that they create below it.</summary>
/// <param name="Path">The path of the parent.</param>
/// <param name="Entries">The entries; null if the client cannot copy them.</param>
/// <param name="Problem">Why the client cannot copy them; null if it can.</param>
internal sealed record ParentAcl(string Path, IReadOnlyList<Acl>? Entries, string? Problem)
{
    /// <summary>Reads the ACL of the parent of a path. The parent of the client's root is outside that root.</summary>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    public static async Task<ParentAcl> ReadAsync(ICoordinationClient client, string child, CancellationToken cancellationToken)
    {
        if (Paths.Parent(child) is null && client is CoordinationClient { Chroot.Length: > 0 } own)
        {
            string outside = Paths.Parent(own.Chroot)!;
            return await OfAsync(outside, own.GetServerAclAsync(outside, cancellationToken));
        }
        string parent = Paths.Parent(child) ?? child;
        return await OfAsync(parent, client.GetAclAsync(parent, cancellationToken));
    }

    /// <summary>Reads the ACL of the nearest existing znode above the client's root.</summary>
    public static async Task<ParentAcl> ReadAboveRootAsync(CoordinationClient client, CancellationToken cancellationToken)
    {
        for (string path = Paths.Parent(client.Chroot)!; ; path = Paths.Parent(path)!)
        {
            try
            {
                return await OfAsync(path, client.GetServerAclAsync(path, cancellationToken));
            }
            catch (NoNodeException) when (path != "/")
            {
                // The parents of the root are missing, too.
            }
        }
    }

    /// <summary>Chooses the ACL of the missing parents between this znode and a new one.</summary>
    /// <remarks>They get no entry of the new znode, because its later siblings would inherit that. The new znode's ACL is used only
    /// if this one cannot be copied, and if it lets a client create children.</remarks>
    /// <param name="named">The ACL that the caller has named for the new znode; null for none.</param>
    /// <returns>Null if there is no such ACL.</returns>
    public IReadOnlyList<Acl>? ForParents(IReadOnlyList<Acl>? named) =>
        Entries ?? (named?.Any(static entry => entry.Permissions.HasFlag(Permissions.Create)) == true ? named : null);

    /// <exception cref="OperationException">The client cannot copy the ACL.</exception>
    public IReadOnlyList<Acl> Copy(string remedy) => Entries ?? throw Failure(remedy);

    public OperationException Failure(string remedy) =>
        new(FailureKind.AccessDenied, $"the ACL of {Path} cannot be copied to a new znode, because {Problem}; {remedy}");

    private static async Task<ParentAcl> OfAsync(string path, ValueTask<ZnodeAcl> reading)
    {
        try
        {
            var entries = (await reading).Entries;
            return entries.Any(DerivedAcl.IsMasked)
                ? new ParentAcl(path, null, "it has a password hash that only the permission admin shows")
                : new ParentAcl(path, entries.Count == 0 ? [Acl.Open] : entries, null);
        }
        catch (AccessDeniedException)
        {
            return new ParentAcl(path, null, "it does not allow reading");
        }
    }
}
