using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The options that silos and tools need, from the instance that wrote last.</summary>
/// <remarks>The paths lack that instance's root. <c>Path</c> is the job's own, from which a reader derives the root. It is null if
/// it is too long, and a stored policy can lack it.</remarks>
internal sealed record JobPolicy(
    IReadOnlyList<string> DependsOn, MissedTickPolicy MissedTicks, OverlapPolicy Overlap, string? TimeZone, TimeSpan? TimeLimit,
    string? Path = null, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool HasMissedTicks = false)
    : StoredRecord
{
    private const int MaxPathBytes = 8000;
    private const int MaxOwnPathLength = 1000;
    private const int MaxRootDepth = 16;

    internal static JobPolicy Of(DistributedJob job)
    {
        var paths = job.DependencyPaths.ToList();
        while (paths.Sum(static path => JsonEncodedText.Encode(path).EncodedUtf8Bytes.Length) > MaxPathBytes)
            paths.RemoveAt(paths.Count - 1);
        return new JobPolicy(
            paths, job.Options.MissedTicks, job.Options.Overlap, job.Unbounded.TimeZoneId, job.Options.TimeLimit,
            job.Path.Length <= MaxOwnPathLength ? job.Path : null, job.Options.HasMissedTicks);
    }

    /// <summary>The existing dependencies, for a reader that has found the job at a path.</summary>
    internal IEnumerable<string> DependenciesOf(string job, Func<string, bool> exists) =>
        DependsOn.Select(dependency => Locate(job, dependency).FirstOrDefault(exists)).OfType<string>();

    /// <summary>Where a dependency can be for such a reader: nowhere if it is outside the reader's root. If the instance's root is
    /// unknown, it can be any ancestor of the job, and the nearest comes first.</summary>
    internal IEnumerable<string> Locate(string job, string? dependency)
    {
        if (dependency is not ['/', ..])
            return [];
        if (Path is ['/', ..] && job.EndsWith(Path, StringComparison.Ordinal))
            return [job[..^Path.Length] + dependency];
        if (Path?.EndsWith(job, StringComparison.Ordinal) == true)
        {
            string root = Path[..^job.Length];
            return dependency.StartsWith($"{root}/", StringComparison.Ordinal) ? [dependency[root.Length..]] : [];
        }
        return Enumerable.Range(0, job.Length).Where(end => job[end] == '/').Take(MaxRootDepth).Reverse()
            .Select(end => job[..end] + dependency);
    }

    internal bool Matches(JobPolicy? other) =>
        other is not null && DependsOn.SequenceEqual(other.DependsOn) && this == other with { DependsOn = DependsOn };
}
