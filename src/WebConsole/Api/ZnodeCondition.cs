using System.Globalization;

namespace Coordination.WebConsole.Api;

/// <summary>What a request expects of its znode. A recreated znode repeats the versions, so only the czxid identifies it.</summary>
/// <param name="Version">The version; -1 for any.</param>
/// <param name="Czxid">The zxid of the creation; null for any.</param>
internal sealed record ZnodeCondition(int Version = ICoordinationClient.AnyVersion, long? Czxid = null)
{
    public static string TagOf(Stat stat) =>
        string.Create(CultureInfo.InvariantCulture, $"\"{Ids.Format(stat.Czxid)}:{stat.Version}\"");

    /// <summary>Whether a change has the header If-None-Match.</summary>
    /// <exception cref="ConsoleException">The header is invalid.</exception>
    public static bool OnlyCreates(HttpRequest request) => request.Headers.IfNoneMatch switch
    {
        [] => false,
        ["*"] => true,
        _ => throw ConsoleException.BadRequest("If-None-Match of a change must be *."),
    };

    /// <returns>Null without the header.</returns>
    /// <exception cref="ConsoleException">The header is invalid.</exception>
    public static ZnodeCondition? ReadIfMatch(HttpRequest request) => request.Headers.IfMatch switch
    {
        [] => null,
        [{ } tag] when Parse(tag) is { } condition => condition,
        _ => throw ConsoleException.BadRequest(
            "If-Match must be *, one version such as \"3\", or a czxid with a version such as \"0x100000002:3\"."),
    };

    /// <summary>Whether If-None-Match shows that the client has the data of this Stat.</summary>
    public static bool IsUnmodified(HttpRequest request, Stat stat) => request.Headers.GetCommaSeparatedValues("If-None-Match")
        .Any(tag => tag == "*" || Parse(tag) == new ZnodeCondition(stat.Version, stat.Czxid));

    // A shell easily removes the quotes, so they are optional.
    private static ZnodeCondition? Parse(string tag) => tag.Trim('"').Split(':') switch
    {
        [var text] when ParseVersion(text) is { } version => new(version),
        [var id, var text] when Ids.TryParse(id, out long czxid) && ParseVersion(text) is { } version => new(version, czxid),
        _ => null,
    };

    private static int? ParseVersion(string text) =>
        text == "*" ? ICoordinationClient.AnyVersion
        : int.TryParse(text, CultureInfo.InvariantCulture, out int version) ? version
        : null;
}
