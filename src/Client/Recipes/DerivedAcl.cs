using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Takes the ACL of a new znode from an existing one, for znodes that both an application and its operators create. An
/// operator's own default would either expose them, or exclude the application.</summary>
internal static class DerivedAcl
{
    /// <summary>Grants only reading: to the readers of the client's default ACL, or to everyone if it has none.</summary>
    internal static CreateOptions ReadOnly { get; } = new() { Acl = AclDefaults.UnsetReadOnly };

    /// <summary>The options for the records that an instance creates. Without a default ACL, it sends no request.</summary>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    internal static async Task<CreateOptions> ForInstanceAsync(
        ICoordinationClient client, string job, CancellationToken cancellationToken)
    {
        if (!HasDefault(client))
            return ReadOnly;
        var readers = await ReadReadersAsync(client, job, cancellationToken).ConfigureAwait(false);
        return readers.Length == 0 || readers.Any(IsMasked) ? ReadOnly : new CreateOptions { Acl = readers };
    }

    /// <summary>The options for the records that a command creates. The present record shows whether the application protects
    /// them.</summary>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    /// <exception cref="AccessDeniedException">The client may not see the job's ACL completely.</exception>
    internal static async Task<CreateOptions> ForCommandAsync(
        ICoordinationClient client, string job, string record, CancellationToken cancellationToken)
    {
        if (!HasDefault(client) && await IsPublicAsync(client, record, cancellationToken).ConfigureAwait(false))
            return ReadOnly;
        var readers = await ReadReadersAsync(client, job, cancellationToken).ConfigureAwait(false);
        return readers.Length == 0 ? ReadOnly : new CreateOptions { Acl = Unmask(client, job, readers) };
    }

    /// <summary>Reads the ACL of a znode for its successor.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    /// <exception cref="AccessDeniedException">The client may not see the ACL completely.</exception>
    internal static async Task<IReadOnlyList<Acl>> CopyAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken) =>
        Unmask(client, path, (await client.GetAclAsync(path, cancellationToken).ConfigureAwait(false)).Entries);

    internal static bool HasDefault(ICoordinationClient client) => client is CoordinationClient { DefaultAcl.IsSet: true };

    /// <summary>Whether an ACL allows everyone everything. Servers treat an ACL without entries in this way, too.</summary>
    internal static bool IsOpen(IReadOnlyList<Acl> acl) => acl.Count == 0 || acl.Contains(Acl.Open);

    /// <summary>Whether a server has replaced the hash of a digest by x, as it does for a client without ADMIN. No client could use
    /// a znode with such an entry.</summary>
    internal static bool IsMasked(Acl entry) =>
        entry.Identity.Scheme == "digest" && entry.Identity.Id.EndsWith(":x", StringComparison.Ordinal);

    private static async Task<Acl[]> ReadReadersAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken) =>
        AclDefaults.ReadersOf((await client.GetAclAsync(path, cancellationToken).ConfigureAwait(false)).Entries);

    private static async Task<bool> IsPublicAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            return (await ReadReadersAsync(client, path, cancellationToken).ConfigureAwait(false)).Contains(Acl.ReadOnly);
        }
        catch (NoNodeException)
        {
            return true;
        }
    }

    // The client's own default ACL can have the hash.
    private static Acl[] Unmask(ICoordinationClient client, string path, IReadOnlyList<Acl> acl)
    {
        var own = (client as CoordinationClient)?.DefaultAcl.Apply(null).Acl ?? [];
        return [.. acl.Select(entry => IsMasked(entry) ? entry with { Identity = Find(entry.Identity) } : entry)];

        Identity Find(Identity masked)
        {
            foreach (var (_, identity) in own)
            {
                if (identity.Scheme == masked.Scheme && identity.Id.StartsWith(masked.Id[..^1], StringComparison.Ordinal))
                    return identity;
            }
            throw new AccessDeniedException("getACL", path, "the permission ADMIN, to copy the ACL", $"the masked entry {masked}");
        }
    }
}
