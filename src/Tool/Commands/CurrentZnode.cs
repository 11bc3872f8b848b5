using Coordination.Inspection;

namespace Coordination.Tool.Commands;

/// <summary>The znode at which relative paths begin in the interactive shell.</summary>
internal static class CurrentZnode
{
    private const string Up = "..";

    /// <summary>The path that <c>cd</c> has set; null outside of the shell, where all paths begin at the root.</summary>
    public static string? Path { get; set; }

    /// <summary>Makes a path absolute. Shell users write <c>a/b</c> and <c>/a/b/</c> as well.</summary>
    public static string Resolve(string text)
    {
        if (Path is not { } path || text.StartsWith('/'))
            return "/" + text.Trim('/');
        string rest = text.TrimEnd('/');
        for (; rest == Up || rest.StartsWith($"{Up}/", StringComparison.Ordinal); rest = rest[Up.Length..].TrimStart('/'))
            path = Paths.Parent(path) ?? "/";
        return rest is "" or "." ? path : Paths.Child(path, rest);
    }
}
