using System.Text.RegularExpressions;

namespace Coordination.WebConsole;

/// <summary>The path below which a proxy serves the console. Routes and pages do not know it: their URLs begin at the root, and
/// this class removes the prefix from requests and adds it to responses.</summary>
/// <param name="value">A path without a final slash that needs no escapes; empty if there is none.</param>
internal sealed partial class PathPrefix(string value)
{
    public static PathPrefix None { get; } = new("");

    public string Value => value;

    /// <summary>The path of the console's first page, for cookies and as the base of the API.</summary>
    public string Root => value.Length == 0 ? "/" : value;

    /// <summary>Returns the path of a URL below the prefix. Other paths stay as they are, for direct requests and for proxies
    /// that remove the prefix.</summary>
    public string RemoveFrom(string path) => !path.StartsWith(value, StringComparison.Ordinal) ? path : path[value.Length..] switch
    {
        "" => "/",
        ['/', ..] rest => rest,
        _ => path,
    };

    /// <summary>Removes the prefix from the request, and adds it to the header Location of the response.</summary>
    public void ApplyTo(HttpContext http)
    {
        if (value.Length == 0)
            return;
        // Orleans' dashboard has routes of its own, which read this property.
        http.Request.Path = new PathString(RemoveFrom(http.Request.Path.Value ?? "/"));
        http.Response.OnStarting(() =>
        {
            if (http.Response.Headers.Location is [['/', ..] location])
                http.Response.Headers.Location = value + location;
            return Task.CompletedTask;
        });
    }

    /// <summary>Adds the prefix to each attribute of a page whose URL begins at the root.</summary>
    /// <remarks>Razor encodes the quotation marks in text and in values, so the data of a znode cannot match.</remarks>
    public string AddToUrls(string html) => value.Length == 0 ? html : UrlAttribute().Replace(html, "$0" + value);

    [GeneratedRegex("""\s(?:href|src|action|formaction|data-url)="(?=/)""")]
    private static partial Regex UrlAttribute();
}
