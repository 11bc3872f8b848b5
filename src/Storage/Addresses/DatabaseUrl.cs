using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Storage.Addresses;

/// <summary>Splits an address in libpq's form, <c>postgresql://USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?NAME=VALUE</c>, into
/// libpq's parameters.</summary>
/// <remarks>A password with an unencoded separator spills into the other parts, which messages quote. So this class rejects each
/// address in which that can have happened, and its own errors quote nothing.</remarks>
internal static partial class DatabaseUrl
{
    private const string Unencoded =
        "a part of it has a special character. Percent-encode it, as in %40 for @, %2F for /, %3F for ?, %26 for & and %3D for =";

    private static readonly UTF8Encoding _strictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns the parameters in their order. A later one replaces an earlier one of the same name.</summary>
    /// <exception cref="FormatException">The address is malformed.</exception>
    public static List<UrlParameter> Split(string text)
    {
        text = text.Trim();
        if (Scheme().Match(text) is not { Success: true, Length: var start })
            throw new FormatException("it must begin with postgresql:// or postgres://");
        if (text.Any(char.IsControl))
            throw new FormatException("it contains a line break or another control character");
        string rest = text[start..];
        // As in libpq, a password can contain a question mark.
        int loginEnd = Cut(rest, '/').Before.LastIndexOf('@');
        var (location, query) = Cut(rest[(loginEnd + 1)..], '?');
        var (servers, database) = Cut(location, '/');
        if (location.AsSpan().ContainsAny('@', '='))
            throw new FormatException(Unencoded);
        // The query first: if it has the end of a password, the errors of the other parts would mislead.
        var parameters = SplitQuery(query ?? "");
        return
        [
            .. SplitLogin(rest[..Math.Max(0, loginEnd)]), .. SplitServers(servers), new("dbname", Decode(database ?? "")),
            .. parameters,
        ];
    }

    private static UrlParameter[] SplitLogin(string login)
    {
        if (LoginInQuery().IsMatch(login))
            throw new FormatException(Unencoded);
        var (encoded, password) = Cut(login, ':');
        string user = Decode(encoded);
        if (password is null && user.Contains(':'))
            throw new FormatException("the colon between the user and the password must not be percent-encoded");
        return [new("user", user), new("password", Decode(password ?? ""))];
    }

    private static UrlParameter[] SplitServers(string list)
    {
        var servers = list.Split(',').Select(SplitServer).ToList();
        return
        [
            new("host", Decode(string.Join(',', servers.Select(static server => server.Host)))),
            new("port", Decode(string.Join(',', servers.Select(static server => server.Port)))),
        ];
    }

    private static (string Host, string? Port) SplitServer(string server)
    {
        if (!server.StartsWith('['))
            return Cut(server, ':');
        var (address, rest) = Cut(server[1..], ']');
        if (address.Length == 0 || rest is not ("" or [':', ..]))
            throw new FormatException("an IPv6 address must have the form [ADDRESS] or [ADDRESS]:PORT");
        return (address, Cut(rest, ':').After);
    }

    private static List<UrlParameter> SplitQuery(string query)
    {
        var parameters = new List<UrlParameter>();
        bool followsPassword = false;
        foreach (string pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var (encoded, value) = Cut(pair, '=');
            string name = Decode(encoded);
            bool mayContainAt = name is "user" or "password" or "sslpassword";
            if (pair.Contains('@') && !mayContainAt)
                throw new FormatException(Unencoded);
            if (value is null || value.Contains('='))
                throw new FormatException("each parameter must be NAME=VALUE. In a value, write %26 for & and %3D for =");
            parameters.Add(new UrlParameter(name, Decode(value)) { MayBeSecret = followsPassword || !PlainName().IsMatch(name) });
            followsPassword |= name.EndsWith("password", StringComparison.Ordinal);
        }
        return parameters;
    }

    // Uri.UnescapeDataString would keep what it cannot decode.
    private static string Decode(string text)
    {
        if (LonePercent().IsMatch(text))
            throw new FormatException("a % is not followed by two hexadecimal digits. Write %25 for the character itself");
        string decoded = EncodedBytes().Replace(text, static bytes => DecodeBytes(bytes.Value));
        // A connection string would lose it without an error.
        if (decoded.EndsWith('\n'))
            throw new FormatException("a value ends with the line break %0A. If a password really has one, pass it in PGPASSWORD");
        return decoded.Contains('\0') ? throw new FormatException("it contains %00") : decoded;
    }

    private static string DecodeBytes(string encoded)
    {
        try
        {
            return _strictUtf8.GetString(Convert.FromHexString(encoded.Replace("%", "", StringComparison.Ordinal)));
        }
        catch (DecoderFallbackException)
        {
            throw new FormatException("its percent-encoded bytes are not UTF-8. Write %25 for the character % itself");
        }
    }

    private static (string Before, string? After) Cut(string text, char separator) =>
        text.IndexOf(separator) is >= 0 and var index ? (text[..index], text[(index + 1)..]) : (text, null);

    [GeneratedRegex("^postgres(ql)?://", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme();

    [GeneratedRegex("[?&](user|password|sslpassword)=")]
    private static partial Regex LoginInQuery();

    [GeneratedRegex(@"^[A-Za-z_-]{1,40}\z")]
    private static partial Regex PlainName();

    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex LonePercent();

    [GeneratedRegex("(%[0-9A-Fa-f]{2})+")]
    private static partial Regex EncodedBytes();
}

/// <summary>A parameter of libpq, with its decoded value. An empty value stands for the default.</summary>
internal readonly record struct UrlParameter(string Name, string Value)
{
    /// <summary>Whether the name can be a part of a password.</summary>
    public bool MayBeSecret { get; init; }
}
