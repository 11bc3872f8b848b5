using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>An entry that needs a job.</summary>
/// <param name="Section">The id of its section.</param>
/// <param name="Name">Its present spelling.</param>
/// <param name="Schedule">The description of its schedule; null if it is invalid.</param>
/// <param name="Running">The name of the job that this instance runs for it; null if there is none.</param>
internal sealed record JobClaim(string Section, string Name, string? Schedule, string? Running);

/// <summary>A child of the jobs' parent.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Schedule">The description of its schedule; null if it has no state.</param>
/// <param name="IsRemoved">Whether its removal is recorded.</param>
/// <param name="Section">The id of the section that has the job; null if none is recorded.</param>
/// <param name="Since">The zxid that has recorded the section.</param>
internal sealed record StoredJob(string Name, string? Schedule, bool IsRemoved, string? Section, long Since)
{
    /// <summary>Whether the znode is neither missing nor empty.</summary>
    internal bool Exists => Schedule is not null || Section is not null;

    internal bool IsActive => Schedule is not null && !IsRemoved;

    /// <summary>Whether it has other data, or its ACL hides it. The job reports that when it starts.</summary>
    internal bool IsForeign { get; init; }

    internal JobState? State { get; init; }
}

/// <summary>Decides which job belongs to which entry. Keys ignore case, and paths do not, so the stored jobs decide about the
/// spelling. All names in one call are equal except for their case. The functions are pure.</summary>
internal static class JobPlacement
{
    /// <param name="claims">The entries, in the order of their sections.</param>
    /// <param name="stored">The stored jobs.</param>
    /// <param name="registered">The names of the jobs that the application registers in its code.</param>
    /// <returns>For each entry the name of its job; null if another job has that name.</returns>
    internal static string?[] Choose(
        IReadOnlyList<JobClaim> claims, IReadOnlyList<StoredJob> stored, IEnumerable<string> registered)
    {
        string?[] names = new string?[claims.Count];
        var taken = registered.ToHashSet();
        var pairs = claims.Index().SelectMany(_ => stored, static (one, job) => (one.Index, Claim: one.Item, Job: job))
            .Where(pair => pair.Job.Exists && (Owns(pair.Claim, pair.Job) || IsFree(pair.Job)))
            .OrderBy(static pair => Rank(pair.Claim, pair.Job)).ThenBy(static pair => pair.Job.Name, StringComparer.Ordinal);
        foreach (var (index, _, job) in pairs)
            Take(index, job.Name);
        taken.UnionWith(stored.Where(static job => job.Exists).Select(static job => job.Name));
        foreach (var (index, claim) in claims.Index().OrderBy(static one => (one.Item.Running is null, one.Item.Schedule is null)))
            Take(index, claim.Running ?? claim.Name);
        return names;

        bool IsFree(StoredJob job) => !claims.Any(claim => Owns(claim, job));

        void Take(int index, string name)
        {
            if (names[index] is null && !taken.Contains(name))
            {
                names[index] = name;
                taken.Add(name);
            }
        }
    }

    /// <summary>Whether an instance should record that a job belongs to the section of an entry.</summary>
    /// <param name="claim">The entry.</param>
    /// <param name="job">The job that it has got.</param>
    /// <param name="mayReplace">Whether the instance's own entries have changed. Without that condition, instances with different
    /// entries would take the job from each other forever.</param>
    internal static bool MustRecord(JobClaim claim, StoredJob job, bool mayReplace)
    {
        if (job.IsForeign || Owns(claim, job))
            return false;
        // An invalid entry keeps the job that it has had, but must not keep a valid one from getting a job.
        return job.Section is null ? claim.Schedule is not null || job.IsActive : claim.Schedule is not null && mayReplace;
    }

    /// <summary>The name of the job that an entry means as a dependency; null if none exists.</summary>
    /// <remarks>Stored jobs can include a removed one without a section, whose name is an earlier spelling of the key.</remarks>
    internal static string? FindDependency(string name, IEnumerable<StoredJob> stored, IReadOnlyList<string> registered) =>
        registered.Contains(name) ? name : stored.Where(static job => job.Exists)
            .OrderBy(job => (job is { IsRemoved: true, Section: null }, job.Name != name, job.Since))
            .ThenBy(static job => job.Name, StringComparer.Ordinal).Select(static job => job.Name)
            .Concat(registered).FirstOrDefault();

    private static bool Owns(JobClaim claim, StoredJob job) =>
        claim.Section.Equals(job.Section, StringComparison.OrdinalIgnoreCase);

    // The lowest rank wins. If two instances create a job with different spellings, both choose the one that was recorded first.
    // If a stored job has no section, its name and its schedule show which entry it belongs to.
    private static (int, bool, long, bool, bool, bool, bool) Rank(JobClaim claim, StoredJob job)
    {
        bool isOwn = Owns(claim, job);
        bool isExact = claim.Name == job.Name;
        int tier = isOwn && !job.IsRemoved ? 0
            : job is { Section: null, IsActive: true } && isExact ? 1
            : isOwn ? 2
            : job.IsActive ? 3 : 4;
        return (tier, job.Schedule is null, isOwn ? job.Since : 0, claim.Running != job.Name, !isExact,
            claim.Schedule is null || claim.Schedule != job.Schedule, claim.Schedule is null);
    }
}
