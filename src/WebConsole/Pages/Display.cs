using System.Globalization;

namespace Coordination.WebConsole.Pages;

/// <summary>Formats values for people.</summary>
internal static class Display
{
    private const string Unknown = "–";

    public static string Number(long? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? Unknown;

    public static string Count(long number, string one, string many) => $"{Number(number)} {(number == 1 ? one : many)}";

    /// <summary>Turns a message of the tool into a sentence. The name of a server at its beginning keeps its case.</summary>
    public static string Sentence(string text) =>
        (text.Split(' ')[0].Contains(':') ? text : char.ToUpperInvariant(text[0]) + text[1..]).TrimEnd('.') + ".";

    /// <summary>A path or a name in which the spaces around each name are visible.</summary>
    public static string Path(string path) => string.Join('/', path.Split('/').Select(static name =>
    {
        string inner = name.Trim(' ');
        int leading = name.Length - name.TrimStart(' ').Length;
        return new string('␣', leading) + inner + new string('␣', name.Length - leading - inner.Length);
    }));

    public static string Bytes(long? bytes) => bytes switch
    {
        null => Unknown,
        < 1000 => $"{bytes} B",
        < 999_950 => FormattableString.Invariant($"{bytes / 1e3:0.#} kB"),
        < 999_950_000 => FormattableString.Invariant($"{bytes / 1e6:0.#} MB"),
        _ => FormattableString.Invariant($"{bytes / 1e9:0.#} GB"),
    };

    public static string Duration(long? milliseconds) => milliseconds switch
    {
        null => Unknown,
        < 10_000 => FormattableString.Invariant($"{Math.Max(0, milliseconds.Value) / 1e3:0.#} s"),
        < 120_000 => $"{milliseconds / 1000} s",
        < 2 * 3_600_000 => $"{milliseconds / 60_000} min",
        < 48 * 3_600_000 => $"{milliseconds / 3_600_000} h",
        _ => $"{Number(milliseconds / (24 * 3_600_000))} days",
    };

    /// <summary>Names the types that the server deletes by itself; null for others.</summary>
    public static string? Expiry(CreateOptions type) => type.TimeToLive is { } time
        ? $"time to live of {Duration((long)time.TotalMilliseconds)}"
        : type.Mode == CreateMode.Container ? "container" : null;

    public static string Milliseconds(double? time) =>
        time is null ? Unknown : FormattableString.Invariant($"{time:#,0.#} ms");

    public static string Ago(DateTimeOffset time) => (long)(DateTimeOffset.UtcNow - time).TotalSeconds is > 0 and var seconds
        ? $"{Duration(seconds * 1000)} ago"
        : "just now";

    public static string Utc(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    public static string[] PermissionNames(Permissions permissions) =>
    [
        .. ((Permissions[])[Permissions.Read, Permissions.Write, Permissions.Create, Permissions.Delete, Permissions.Admin])
            .Where(permission => permissions.HasFlag(permission))
            .Select(static permission => permission.ToString().ToLowerInvariant()),
    ];

    /// <summary>An entry of an ACL, without the hash of a password.</summary>
    public static string Entry(Acl entry)
    {
        string who = entry.Identity switch
        {
            ("world", _) => "everyone",
            ("auth", _) => "you",
            ("digest", var id) => $"digest:{id.Split(':')[0]}",
            var identity => identity.ToString(),
        };
        var granted = entry.Permissions;
        string what = granted == Permissions.All ? "all permissions" : string.Join(", ", PermissionNames(granted));
        return $"{who}: {what}";
    }
}
