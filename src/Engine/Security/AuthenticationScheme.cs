using System.Globalization;
using System.Net;
using Coordination.Protocol;

namespace Coordination.Engine.Security;

/// <summary>The authentication schemes, with their rules for valid and matching ids.</summary>
internal static class AuthenticationScheme
{
    /// <summary>The only id is <c>anyone</c>.</summary>
    public const string World = "world";

    /// <summary>Represents all authenticated identities of the caller, in an ACL to set.</summary>
    public const string Auth = "auth";

    /// <summary>A name and a password. The id is <c>name:base64(HASH(name:password))</c>.</summary>
    public const string Digest = "digest";

    /// <summary>The client's address. An id in an ACL may have a prefix length.</summary>
    public const string Ip = "ip";

    /// <summary>The user of a SASL login: a name or a Kerberos principal.</summary>
    public const string Sasl = "sasl";

    /// <summary>The subject of the client's certificate, formatted as in RFC 2253.</summary>
    public const string X509 = "x509";

    /// <summary>Has all permissions. Not valid in an ACL.</summary>
    public const string Super = "super";

    /// <summary>Matches every entry of the scheme <see cref="Sasl"/>, as the user "super" does in ZooKeeper. Not valid in an ACL.
    /// </summary>
    public const string AnySasl = "any-sasl";

    /// <summary>Whether the ids of a scheme are parsed when an ACL is set.</summary>
    public static bool IsKnownInAcl(string scheme) => scheme is World or Digest or Ip or Sasl or X509;

    public static bool IsValidInAcl(string scheme, string id) => scheme switch
    {
        // Java's split ignores empty parts at the end.
        Digest => id.TrimEnd(':').Split(':').Length == 2,
        Ip => TryParseNetwork(id, out _, out _),
        Sasl => IsPrincipal(id),
        X509 => DistinguishedName.IsValid(id),
        _ => false,
    };

    /// <summary>Whether the identity in an ACL matches that of a caller.</summary>
    public static bool Matches(Identity caller, Identity listed) => caller.Scheme switch
    {
        Digest or X509 or Sasl => caller == listed,
        Ip => listed.Scheme == Ip && IsInNetwork(caller.Id, listed.Id),
        AnySasl => listed.Scheme == Sasl,
        _ => false,
    };

    /// <summary>Whether <see cref="Matches"/> is true for the caller's own identity, and for no other.</summary>
    public static bool MatchesOnlyItself(string scheme) => scheme is Digest or X509 or Sasl;

    /// <summary>Whether the identities of a scheme are included in <see cref="Auth"/>.</summary>
    public static bool IsAuthenticated(string scheme) => scheme is Digest or Sasl or X509;

    // name or name[/host]@realm
    private static bool IsPrincipal(string id)
    {
        int at = id.IndexOf('@');
        return at < 0 || (id.AsSpan(0, at).Count('/') <= 1 && id.AsSpan(at + 1).IndexOfAny('/', '@') < 0);
    }

    private static bool IsInNetwork(string address, string network)
    {
        if (!TryParseAddress(address, out byte[] bytes) || !TryParseNetwork(network, out byte[] prefix, out int bits)
            || bytes.Length != prefix.Length)
        {
            return false;
        }
        for (int i = 0; i < bytes.Length && bits > 0; i++, bits -= 8)
        {
            int mask = bits >= 8 ? 0xff : 0xff << (8 - bits);
            if (((bytes[i] ^ prefix[i]) & mask) != 0)
                return false;
        }
        return true;
    }

    private static bool TryParseNetwork(string network, out byte[] prefix, out int bits)
    {
        int slash = network.IndexOf('/');
        bits = 0;
        if (!TryParseAddress(slash < 0 ? network : network[..slash], out prefix))
            return false;
        if (slash >= 0)
            return TryParseInt(network.AsSpan(slash + 1), out bits) && bits >= 0 && bits <= prefix.Length * 8;
        bits = prefix.Length * 8;
        return true;
    }

    private static bool TryParseAddress(string text, out byte[] bytes)
    {
        bytes = [];
        if (text.Contains(':'))
        {
            if (text[0] == '[' || !IPAddress.TryParse(text, out var parsed))
                return false;
            bytes = parsed.GetAddressBytes();
            return true;
        }
        // Like ZooKeeper, accepts only four decimal numbers. IPAddress would parse "010" as 8, and accept "0x7f.1".
        string[] parts = text.Split('.');
        if (parts.Length != 4)
            return false;
        bytes = new byte[4];
        for (int i = 0; i < 4; i++)
        {
            if (!TryParseInt(parts[i], out int value) || value is < 0 or > 255)
                return false;
            bytes[i] = (byte)value;
        }
        return true;
    }

    // The format of Java's Integer.parseInt.
    private static bool TryParseInt(ReadOnlySpan<char> text, out int value) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);
}
