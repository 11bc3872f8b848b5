using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>One ACL entry as text, for the tool and the configuration: <c>sasl:billing:cdrwa</c>.</summary>
internal static class AclEntryText
{
    private static readonly (char Letter, Permissions Permission)[] s_letters =
    [
        ('c', Permissions.Create),
        ('d', Permissions.Delete),
        ('r', Permissions.Read),
        ('w', Permissions.Write),
        ('a', Permissions.Admin),
    ];

    public static string Format(Permissions permissions) =>
        string.Concat(s_letters.Where(letter => permissions.HasFlag(letter.Permission)).Select(static letter => letter.Letter));

    // No client could have this identity. SHA-1 has 20 bytes, and MD5 as the shortest hash 16.
    public static bool HasPassword(Identity identity) =>
        identity.Scheme == "digest"
        && !(Convert.TryFromBase64String(
                identity.Id[(identity.Id.IndexOf(':', StringComparison.Ordinal) + 1)..], new byte[64], out int length)
            && length >= 16);

    /// <summary>Parses one entry.</summary>
    public static bool TryParse(string text, out Acl entry)
    {
        entry = default;
        int first = text.IndexOf(':', StringComparison.Ordinal);
        int last = text.LastIndexOf(':');
        if (first <= 0 || last == first)
            return false;
        var permissions = Permissions.None;
        foreach (char letter in text[(last + 1)..])
        {
            var known = Array.Find(s_letters, known => known.Letter == letter);
            if (known == default)
                return false;
            permissions |= known.Permission;
        }
        entry = new Acl(permissions, new Identity(text[..first], text[(first + 1)..last]));
        return permissions != Permissions.None;
    }

    /// <summary>Splits a list of entries at its commas. The subject of a certificate has commas of its own, as in
    /// <c>x509:CN=billing,O=Example\, Inc.:cdrwa</c>.</summary>
    public static List<string> Split(string text)
    {
        var entries = new List<string>();
        foreach (string part in text.Split(','))
        {
            if (entries is [.., var last] && ContinuesSubject(last, part))
                entries[^1] = $"{last},{part}";
            else
                entries.Add(part);
        }
        return entries;
    }

    private static bool ContinuesSubject(string entry, string part) =>
        entry.StartsWith("x509:", StringComparison.Ordinal)
        && !TryParse(entry, out _)
        && (entry.EndsWith('\\') || part.Split(':')[0].Contains('='));
}
