using System.Collections.Frozen;
using Coordination.Engine.Security;
using Coordination.Protocol;

namespace Coordination.Server.Sessions;

/// <summary>Decides whether the password with which the client of a ticket has logged in still exists.</summary>
/// <remarks>A ticket names its password in one of its signed identities. No ACL matches that identity. The name depends only on the
/// cluster's secret, so no silo has to remember a login.</remarks>
/// <param name="signer">Computes the names.</param>
/// <param name="read">Returns the present passwords by user. The result is a new object after each change.</param>
/// <param name="acceptsKerberos">Whether users can log in without a password.</param>
/// <param name="grantsSuperuser">Whether a login with an identity makes its client the superuser now.</param>
internal sealed class TicketPasswords(
    TicketSigner signer, Func<ILookup<string, string>> read, bool acceptsKerberos, Func<Identity, bool> grantsSuperuser)
{
    /// <summary>The scheme of the identity that names a password.</summary>
    public const string Scheme = "password";

    private static readonly Identity s_superuser = new(AuthenticationScheme.Super, string.Empty);

    private volatile Names? _names;

    /// <summary>Removes the name of the password, which is no identity for the history or the audit log.</summary>
    public static Identity[] WithoutName(Identity[] identities) =>
        identities is [.., { Scheme: Scheme }] ? identities[..^1] : identities;

    /// <param name="identities">Verified identities, without the signature.</param>
    public bool IsValid(Identity[] identities)
    {
        // The superuser's password changes with a restart, which a ticket outlives.
        if (identities.Contains(s_superuser) && !identities.Any(grantsSuperuser))
            return false;
        if (identities is [.., { Scheme: Scheme, Id: var name }])
            return Exists(name);
        // Only a login with Kerberos names no password, and a silo cannot know which users of Kerberos exist.
        return acceptsKerberos || identities.All(static identity => identity.Scheme != AuthenticationScheme.Sasl);
    }

    public bool Exists(string name)
    {
        var passwords = read();
        if (_names is not { } names || names.Passwords != passwords)
        {
            var all = passwords.SelectMany(user => user.Select(password => signer.NamePassword(user.Key, password)));
            names = new Names(passwords, all.ToFrozenSet(StringComparer.Ordinal));
            _names = names;
        }
        return names.All.Contains(name);
    }

    private sealed record Names(ILookup<string, string> Passwords, FrozenSet<string> All);
}
