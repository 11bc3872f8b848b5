namespace Coordination.Inspection;

/// <summary>Operations on absolute paths of znodes.</summary>
internal static class Paths
{
    /// <summary>The path of a child.</summary>
    public static string Child(string parent, string name) => parent == "/" ? parent + name : $"{parent}/{name}";

    /// <summary>The path of the parent; null for the root.</summary>
    public static string? Parent(string path) => path == "/" ? null : path[..Math.Max(1, path.LastIndexOf('/'))];

    /// <summary>The last name of a path; empty for the root.</summary>
    public static string Name(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>Whether a path is that of a subtree, or below it.</summary>
    public static bool IsAtOrBelow(string path, string top) =>
        path.StartsWith(top, StringComparison.Ordinal) && (path.Length == top.Length || top == "/" || path[top.Length] == '/');

    /// <summary>The path that a znode of a subtree has in a copy of that subtree.</summary>
    public static string Rebase(string path, string source, string target) =>
        path == source ? target : Child(target, path[Child(source, "").Length..]);

    /// <summary>Returns why an absolute path is invalid; null if it is valid.</summary>
    public static string? FindProblem(string path) =>
        path.Contains("//", StringComparison.Ordinal) ? "it has an empty name between two slashes"
        : path.Split('/').Any(static name => name is "." or "..") ? "ZooKeeper has no names '.' and '..'"
        : path.Any(char.IsControl) ? "it has a control character"
        : null;
}
