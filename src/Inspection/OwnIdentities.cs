using Coordination.Protocol;

namespace Coordination.Inspection;

/// <summary>Compares the entries of an ACL with the identities that a server reports for a client.</summary>
internal static class OwnIdentities
{
    /// <summary>A server reports a digest identity without its hash, so only its user is compared.</summary>
    public static bool Have(this IEnumerable<Identity> own, Acl entry) => own.Contains(
        entry.Identity.Scheme == "digest" ? entry.Identity with { Id = entry.Identity.Id.Split(':')[0] } : entry.Identity);
}
