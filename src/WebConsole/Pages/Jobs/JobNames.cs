namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>Shortens the paths of the jobs on one page.</summary>
/// <param name="Prefix">Their nearest common ancestor, with a slash at its end.</param>
public sealed record JobNames(string Prefix)
{
    internal string Folder => Prefix == "/" ? Prefix : Prefix[..^1];

    internal static JobNames Of(IEnumerable<string> paths)
    {
        string common = paths.DefaultIfEmpty("/").Aggregate(static (one, other) => one[..one.AsSpan().CommonPrefixLength(other)]);
        return new JobNames(common[..(common.LastIndexOf('/') + 1)]);
    }

    internal string Shorten(string path) => Prefix == "/" ? path : path[Prefix.Length..];
}
