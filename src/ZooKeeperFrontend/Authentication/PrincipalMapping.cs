using System.Text.RegularExpressions;
using Coordination.Client.Connecting.Gss;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>Gives a Kerberos principal the <c>sasl</c> id that it has in ZooKeeper.</summary>
/// <param name="DefaultRealm">The realm for the rule <c>DEFAULT</c>.</param>
internal sealed partial record PrincipalMapping(IReadOnlyList<AuthToLocalRule> Rules, string DefaultRealm)
{
    /// <summary>ZooKeeper's <c>kerberos.removeHostFromPrincipal</c>.</summary>
    public bool RemovesHost { get; init; }

    /// <summary>ZooKeeper's <c>kerberos.removeRealmFromPrincipal</c>.</summary>
    public bool RemovesRealm { get; init; }

    /// <exception cref="KerberosException">The principal can have no id.</exception>
    public string IdOf(string principal)
    {
        // A backslash escapes a separator within a component, and the rules could not tell the two apart.
        if (Principal().Match(principal) is not { Success: true } match)
            throw new KerberosException($"the principal {principal} does not have the form name@REALM or name/host@REALM");
        var (name, host, realm) = (match.Groups["name"].Value, match.Groups["host"], match.Groups["realm"].Value);
        // Without a rule, ZooKeeper takes the authorization id. The client chooses that, and could become any user.
        string? id = FindShortName(host.Success ? [realm, name, host.Value] : [realm, name]);
        if (id is null || id.AsSpan().ContainsAny('/', '@'))
            return principal;
        return id + (host.Success && !RemovesHost ? $"/{host.Value}" : "") + (RemovesRealm ? "" : $"@{realm}");
    }

    [GeneratedRegex(@"\A(?<name>[^/@\\]*)(?:/(?<host>[^/@\\]*))?@(?<realm>[^/@\\]*)\z")]
    private static partial Regex Principal();

    private string? FindShortName(string[] parts)
    {
        try
        {
            return Rules.Select(rule => rule.Apply(parts, DefaultRealm)).FirstOrDefault(static name => name is not null);
        }
        catch (RegexMatchTimeoutException e)
        {
            throw new KerberosException($"the auth_to_local expression {e.Pattern} takes too long for {e.Input}");
        }
    }
}
