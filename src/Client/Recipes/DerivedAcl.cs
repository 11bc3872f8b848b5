using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Takes the ACL of a new znode from an existing one, for znodes that both an application and its operators create. An
/// operator's own default would either expose them, or exclude the application.</summary>
internal static class DerivedAcl
{
    internal const string HasHash = "the ACL has a password hash, which this client may not read";

    /// <summary>The options for the records that an instance creates, which only the readers of the job can read. If their entries
    /// are hidden from the client, the readers of its default ACL take their place.</summary>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    internal static async Task<CreateOptions> ForInstanceAsync(
        ICoordinationClient client, string job, CancellationToken cancellationToken)
    {
        var readers = await ReadReadersAsync(client, job, cancellationToken).ConfigureAwait(false);
        return new CreateOptions { Acl = readers.Any(IsMasked) ? RequireDefault(job, HasHash) : readers };
    }

    /// <summary>The options for the records that a command creates.</summary>
    /// <exception cref="NoNodeException">The job does not exist.</exception>
    /// <exception cref="AccessDeniedException">The client may not see the job's ACL completely.</exception>
    internal static async Task<CreateOptions> ForCommandAsync(
        ICoordinationClient client, string job, CancellationToken cancellationToken)
    {
        var readers = await ReadReadersAsync(client, job, cancellationToken).ConfigureAwait(false);
        return new CreateOptions { Acl = readers.Any(IsMasked) ? Unmask(client, job, readers) : readers };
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

    private static async Task<IReadOnlyList<Acl>> ReadReadersAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var acl = (await client.GetAclAsync(path, cancellationToken).ConfigureAwait(false)).Entries;
        var readers = AclDefaults.ReadersOf(acl);
        if (IsOpen(acl) || readers.Contains(Acl.ReadOnly))
            return [Acl.ReadOnly];
        return readers.Length > 0 ? readers : RequireDefault(path, "the ACL lets no client read");
    }

    private static AclDefaults.Required RequireDefault(string job, string problem) => new(job, problem) { IsReadOnly = true };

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
