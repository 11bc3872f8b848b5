using Coordination.WebConsole.Forms;

namespace Coordination.WebConsole.Pages;

/// <summary>Builds the URLs of pages. They begin at the root; <see cref="PathPrefix"/> completes them later.</summary>
internal static class Urls
{
    public static string Tree(string path) => path == "/" ? path : Of("tree", path);

    /// <summary>The URL of a page for a znode.</summary>
    public static string Of(string page, string path) =>
        $"/{page}{(path == "/" ? "" : string.Join('/', path.Split('/').Select(Uri.EscapeDataString)))}";

    /// <summary>The URL of a request, without the result of an earlier form.</summary>
    public static string Of(ConsoleRequest request) => ("/" + Of("", request.UrlPath).TrimStart('/')).With(
    [
        .. request.Http.Request.Query.Where(static parameter => parameter.Key != ResultMessages.Parameter)
            .Select(static parameter => (Uri.EscapeDataString(parameter.Key), parameter.Value[0])),
    ]);

    /// <summary>Adds the parameters that are not empty to a URL without parameters.</summary>
    public static string With(this string url, params (string Name, string? Value)[] parameters) =>
        string.Join('&', parameters.Where(static parameter => !string.IsNullOrEmpty(parameter.Value))
            .Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}")) is { Length: > 0 } query
            ? $"{url}?{query}"
            : url;
}
