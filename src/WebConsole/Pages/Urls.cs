namespace Coordination.WebConsole.Pages;

/// <summary>Builds the URLs of pages. They begin at the root; <see cref="PathPrefix"/> completes them later.</summary>
internal static class Urls
{
    public static string Tree(string path) => path == "/" ? path : Of("tree", path);

    /// <summary>The URL of a page for a znode.</summary>
    public static string Of(string page, string path) =>
        $"/{page}{(path == "/" ? "" : string.Join('/', path.Split('/').Select(Uri.EscapeDataString)))}";

    /// <summary>Adds the parameters that are not empty to a URL without parameters.</summary>
    public static string With(this string url, params (string Name, string? Value)[] parameters) =>
        string.Join('&', parameters.Where(static parameter => !string.IsNullOrEmpty(parameter.Value))
            .Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}")) is { Length: > 0 } query
            ? $"{url}?{query}"
            : url;
}
