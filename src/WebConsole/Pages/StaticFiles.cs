namespace Coordination.WebConsole.Pages;

/// <summary>Serves the static files, which are embedded in the assembly.</summary>
internal static class StaticFiles
{
    private static readonly string _version = typeof(StaticFiles).Module.ModuleVersionId.ToString("n")[..8];

    /// <summary>The URL changes with each build, so that browsers can keep the file.</summary>
    public static string UrlOf(string name) => $"/assets/{name}?v={_version}";

    public static async Task SendAsync(ConsoleRequest request)
    {
        string name = request.Path[1..];
        await using var file = (name.Length == 0 ? null : typeof(StaticFiles).Assembly.GetManifestResourceStream(name))
            ?? throw new ConsoleException(StatusCodes.Status404NotFound, "Nothing is served at this URL.");
        byte[] content = new byte[file.Length];
        file.ReadExactly(content);
        // During an upgrade, the page can come from a silo of another version.
        if (request.Query("v") == _version)
            request.Http.Response.Headers.CacheControl = "max-age=31536000, immutable";
        string type = Path.GetExtension(name) switch { ".css" => "text/css", ".js" => "text/javascript", _ => "image/svg+xml" };
        await request.Http.Response.WriteAllAsync($"{type}; charset=utf-8", content);
    }
}
