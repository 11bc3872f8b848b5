using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

/// <summary>The entries that give a client all permissions. A copy has them in addition until it is complete, if its own ACL would
/// forbid the client to create its children.</summary>
internal static class OwnAcl
{
    /// <summary>Allows everything to the logins of the client that sets it.</summary>
    public static IReadOnlyList<Acl> Authenticated { get; } = [new Acl(Permissions.All, new Identity("auth", ""))];

    /// <summary>Grants nothing. In an ACL, it precedes the entries that <c>undo</c> has added for itself. After an interruption,
    /// the next run can so tell them from entries that a user has added, which it must keep.</summary>
    public static Acl Marker { get; } = new(Permissions.None, new Identity("ip", "0.0.0.0"));

    /// <summary>Returns an ACL without the <see cref="Marker"/> and the entries after it.</summary>
    public static IReadOnlyList<Acl> WithoutMarked(IReadOnlyList<Acl> acl) =>
        acl.Skip(1).Contains(Marker) ? [acl[0], .. acl.Skip(1).TakeWhile(static entry => entry != Marker)] : acl;

    /// <summary>No write may be in flight, because a server that does not know the request closes the connection.</summary>
    public static async Task<IReadOnlyList<Acl>> ReadAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            var identities = await client.WhoAmIAsync(cancellationToken);
            return identities.Any(static identity => identity.Scheme != "ip")
                ? Authenticated
                : [.. identities.Select(static identity => new Acl(Permissions.All, identity))];
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.Unimplemented)
        {
            // The client repeats a read on the next connection, but not a write.
            await client.ExistsAsync(path, cancellationToken);
            // Before ZooKeeper 3.7, a client without credentials cannot learn its identity.
            return await HasCredentialsAsync(client, path, cancellationToken) ? Authenticated : ZnodeContent.OpenAcl;
        }
    }

    /// <summary>Whether an ACL is another one, followed by entries that <see cref="ReadAsync"/> gives this client.</summary>
    public static async Task<bool> IsAddedAsync(
        ICoordinationClient client, IReadOnlyList<Acl> acl, IReadOnlyList<Acl> original, CancellationToken cancellationToken)
    {
        if (acl.Count <= original.Count || !acl.Take(original.Count).SequenceEqual(original))
            return false;
        try
        {
            var identities = await client.WhoAmIAsync(cancellationToken);
            return acl.Skip(original.Count).All(entry => entry.Permissions == Permissions.All && identities.Have(entry));
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.Unimplemented)
        {
            // Before ZooKeeper 3.7, the entries cannot be told from those that an operator has added.
            return false;
        }
    }

    private static async Task<bool> HasCredentialsAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            // No ACL has this version, so the server only validates the entry.
            await client.SetAclAsync(path, Authenticated, version: int.MaxValue, cancellationToken);
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.InvalidAcl)
        {
            return false;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or BadVersionException or AccessDeniedException)
        {
            // The entry is valid.
        }
        return true;
    }
}
