namespace Coordination.WebConsole;

/// <summary>What a request needs.</summary>
internal enum RouteAccess
{
    Public,
    Read,
    Change,
}

/// <summary>How a route reads the path of its znode.</summary>
internal enum RoutePath
{
    /// <summary>ZooKeeper's rules apply. A final slash is an error, since it can be an empty name in a script.</summary>
    Exact,

    /// <summary>A final slash is ignored, as for a folder. Only for routes that change nothing.</summary>
    Folder,

    /// <summary>As <see cref="Exact"/>, but with <c>sequential=true</c> a number completes the last name.</summary>
    NewZnode,
}

/// <summary>A method and a URL that the console serves. ASP.NET Core's routing is not used, because building its table would
/// delay the first page.</summary>
/// <param name="Method">The HTTP method. GET includes HEAD.</param>
/// <param name="Template">The path of the URL. A final <c>/{path}</c> stands for the path of a znode.</param>
/// <param name="Access">What the request needs.</param>
/// <param name="HandleAsync">Writes the response.</param>
internal sealed record Route(string Method, string Template, RouteAccess Access, Func<ConsoleRequest, Task> HandleAsync)
{
    private const string PathParameter = "/{path}";

    public RoutePath PathKind { get; init; } = Access == RouteAccess.Change ? RoutePath.Exact : RoutePath.Folder;

    /// <summary>Whether a <see cref="Forms.FormFlow"/> handles it, so that a visitor can log in without losing the form.</summary>
    public bool IsForm { get; init; }

    public bool HasPath => Template.EndsWith(PathParameter, StringComparison.Ordinal);

    /// <summary>Returns the path of the znode in a URL, or / if the route has none; null if the URL is another route's.</summary>
    public string? Match(string url)
    {
        if (!HasPath)
            return url == Template ? "/" : null;
        var prefix = Template.AsSpan(0, Template.Length - PathParameter.Length);
        if (!url.AsSpan().StartsWith(prefix))
            return null;
        return url[prefix.Length..] switch
        {
            "" or "/" => "/",
            ['/', .., not '/', '/'] path when PathKind == RoutePath.Folder => path[..^1],
            ['/', ..] path => path,
            _ => null,
        };
    }
}
