using System.Text;
using Coordination.Protocol;

namespace Coordination.Engine.Security;

/// <summary>ZooKeeper's rules for ACLs: <c>checkACL</c> and <c>fixupACL</c>.</summary>
internal static class AccessRules
{
    // The permissions, and the lengths of the scheme and the id.
    private const int FixedBytesOfAcl = 3 * sizeof(int);
    // With more entries and more identities than this, a set is cheaper than comparing each entry with each identity.
    private const int MaxCompared = 16;

    /// <summary>Whether an ACL grants at least one of the needed permissions to a caller.</summary>
    public static bool Allows(ReadOnlySpan<Acl> acls, Permissions needed, ReadOnlySpan<Identity> identities)
    {
        if (acls.IsEmpty)
            return true;
        if (IsSuperuser(identities))
            return true;
        HashSet<Identity>? exact = null;
        if (acls.Length > MaxCompared && identities.Length > MaxCompared)
            identities = Split(identities, out exact);
        foreach (var acl in acls)
        {
            if ((acl.Permissions & needed) == 0)
                continue;
            if (acl.Identity == Identity.Anyone || (exact is not null && exact.Contains(acl.Identity)))
                return true;
            foreach (var identity in identities)
            {
                if (AuthenticationScheme.Matches(identity, acl.Identity))
                    return true;
            }
        }
        return false;
    }

    /// <summary>Whether a caller bypasses all ACLs.</summary>
    public static bool IsSuperuser(ReadOnlySpan<Identity> identities)
    {
        foreach (var identity in identities)
        {
            if (identity.Scheme == AuthenticationScheme.Super)
                return true;
        }
        return false;
    }

    /// <summary>Validates an ACL that a client sends, removes duplicates, and replaces the scheme <c>auth</c> with the caller's
    /// authenticated identities.</summary>
    /// <returns>Ok or InvalidAcl. As in ZooKeeper, MarshallingError for a null id if the scheme parses ids.</returns>
    /// <remarks>The replacements are subtracted from <c>authBytes</c>. The ACL is invalid if they exceed it.</remarks>
    public static ErrorCode Normalize(Acl[] acls, ReadOnlySpan<Identity> identities, ref long authBytes, out Acl[] result)
    {
        if (acls is [var single] && single.Identity == Identity.Anyone)
        {
            result = acls;
            return ErrorCode.Ok;
        }
        result = [];
        var normalized = new List<Acl>(acls.Length);
        foreach (var acl in acls.Distinct())
        {
            if (acl.Identity == Identity.Anyone)
            {
                normalized.Add(acl);
            }
            else if (acl.Identity.Scheme == AuthenticationScheme.Auth)
            {
                int before = normalized.Count;
                foreach (var identity in identities)
                {
                    if (!AuthenticationScheme.IsAuthenticated(identity.Scheme))
                        continue;
                    authBytes -= FixedBytesOfAcl + identity.Scheme.Length + Encoding.UTF8.GetByteCount(identity.Id);
                    if (authBytes < 0)
                        return ErrorCode.InvalidAcl;
                    normalized.Add(acl with { Identity = identity });
                }
                if (normalized.Count == before)
                    return ErrorCode.InvalidAcl;
            }
            else if (acl.Identity.Id is null)
            {
                return AuthenticationScheme.IsKnownInAcl(acl.Identity.Scheme)
                    ? ErrorCode.MarshallingError : ErrorCode.InvalidAcl;
            }
            else if (AuthenticationScheme.IsValidInAcl(acl.Identity.Scheme, acl.Identity.Id))
            {
                normalized.Add(acl);
            }
            else
            {
                return ErrorCode.InvalidAcl;
            }
        }
        if (normalized.Count == 0)
            return ErrorCode.InvalidAcl;
        result = [.. normalized];
        return ErrorCode.Ok;
    }

    /// <summary>Removes the hashes of digests from an ACL, for callers that may not set it (CVE-2019-0201).</summary>
    public static Acl[] Mask(ReadOnlySpan<Acl> acls)
    {
        var masked = acls.ToArray();
        foreach (ref var acl in masked.AsSpan())
        {
            if (acl.Identity.Scheme != AuthenticationScheme.Digest)
                continue;
            int colon = acl.Identity.Id.IndexOf(':');
            acl = acl with { Identity = acl.Identity with { Id = $"{acl.Identity.Id[..colon]}:x" } };
        }
        return masked;
    }

    // Returns the identities that can match other ids than their own.
    private static Identity[] Split(ReadOnlySpan<Identity> identities, out HashSet<Identity> exact)
    {
        exact = new HashSet<Identity>(identities.Length);
        var others = new List<Identity>();
        foreach (var identity in identities)
        {
            if (AuthenticationScheme.MatchesOnlyItself(identity.Scheme))
                exact.Add(identity);
            else
                others.Add(identity);
        }
        return [.. others];
    }
}
