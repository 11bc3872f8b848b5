using System.Net;

namespace Coordination.WebConsole.Access;

/// <summary>A user who has logged in.</summary>
/// <param name="Scheme">How the user was verified, such as digest, sasl or x509.</param>
/// <param name="Name">The name, or the subject of the certificate.</param>
/// <param name="Password">The password or its hash; empty for a certificate. A change of it ends the user's logins.</param>
internal sealed record ConsoleUser(string Scheme, string Name, string Password)
{
    /// <summary>The scheme of a user who has opened a link.</summary>
    public const string LinkScheme = "link";

    public bool IsReadOnly { get; init; }

    /// <summary>Whether the other silos of the cluster do not know the user.</summary>
    public bool IsOfOneSilo { get; init; }

    /// <summary>The identities for ACLs, if the console runs in a silo.</summary>
    public IReadOnlyList<Identity> Identities { get; init; } = [];

    public override string ToString() => $"{Scheme}:{Name}";
}

/// <summary>The sender of a request.</summary>
/// <param name="User">The user; null without a login.</param>
/// <param name="Remote">The address of the browser, or of its proxy.</param>
internal sealed record Visitor(ConsoleUser? User, IPEndPoint Remote)
{
    /// <summary>Whether the request is for a page, and not for the HTTP API.</summary>
    public bool UsesPages { get; init; }

    /// <summary>Whether a restriction of the address does not apply. It can be that of a proxy, and operators need the pages
    /// during an overload.</summary>
    public bool IsOperator => UsesPages && User is not null;

    public static Visitor Anonymous(HttpContext http)
    {
        var address = http.Connection.RemoteIpAddress ?? IPAddress.None;
        return new(null, new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, http.Connection.RemotePort));
    }
}
