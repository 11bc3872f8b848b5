using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>What the stored jobs mean for an entry.</summary>
/// <param name="Name">The name of its job; null if another job has that name.</param>
/// <param name="DependsOn">Its dependencies, as the stored jobs spell them.</param>
/// <param name="Error">Why the dependencies are invalid; null if they are not.</param>
/// <param name="State">The state of its job; null if it has none.</param>
internal sealed record Placement(string? Name, IReadOnlyList<string> DependsOn, string? Error, JobState? State = null);

/// <summary>Finds the jobs of the entries with one name, and those on which they depend. It watches the sections of these
/// jobs.</summary>
internal sealed class JobLookup(JobParent parent, string name)
{
    private readonly HashSet<string> _watched = [];
    private readonly ChangeSignal _signal = new();

    /// <summary>Completes when the section of a job has changed since the last search, or the session has ended.</summary>
    internal Task Outdated => _signal.Changed;

    private StoredJobs Stored => parent.Stored;

    /// <summary>The name of a dependency with the same parent; null for any other.</summary>
    internal static string? SiblingOf(string parent, string dependency)
    {
        bool isBelow = dependency.StartsWith($"{parent}/", StringComparison.Ordinal);
        string rest = isBelow ? dependency[(parent.Length + 1)..] : dependency;
        return rest.Contains('/', StringComparison.Ordinal) ? null : rest;
    }

    /// <param name="entries">The entries, in the order of their sections.</param>
    /// <param name="mayReplace">Whether they may take jobs from the sections that have no entry here.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async Task<List<Placement>> FindAsync(
        List<(JobClaim Claim, IReadOnlyList<string> DependsOn)> entries, bool mayReplace, CancellationToken cancellationToken)
    {
        if (entries.Count == 0)
        {
            Release();
            return [];
        }
        var claims = entries.ConvertAll(static entry => entry.Claim);
        ILookup<string, string> children;
        StoredJob[] stored;
        string?[] names;
        // A record is followed by another read, because another instance can have created the job with another spelling.
        for (int round = 0; ; round++)
        {
            _signal.Reset();
            children = await Stored.ListAsync(cancellationToken).ConfigureAwait(false);
            var spellings = children[name].Union(claims.Select(static claim => claim.Running ?? claim.Name)).ToList();
            _watched.UnionWith(spellings);
            stored = await ReadAsync(spellings, _signal.Notify, cancellationToken).ConfigureAwait(false);
            names = JobPlacement.Choose(claims, stored, Stored.Registered(name));
            bool hasWritten = false;
            foreach (var (claim, chosen) in claims.Zip(names))
            {
                var job = Array.Find(stored, job => job.Name == chosen);
                if (job is not null && JobPlacement.MustRecord(claim, job, mayReplace && round == 0))
                    hasWritten |= await Stored.TryRecordAsync(job, claim.Section, cancellationToken).ConfigureAwait(false);
            }
            if (!hasWritten || round == Retry.MaxContradictions)
                break;
        }
        var placements = new List<Placement>();
        foreach (var (entry, chosen) in entries.Zip(names))
        {
            var placement = await PlaceAsync(chosen, entry.DependsOn, children, cancellationToken).ConfigureAwait(false);
            placements.Add(placement with { State = Array.Find(stored, job => job.Name == chosen)?.State });
        }
        return placements;
    }

    /// <summary>Removes the watches.</summary>
    internal void Release()
    {
        foreach (string spelling in _watched)
            parent.Client.Forget(Stored.OwnerPathOf(spelling), _signal.Notify);
        _watched.Clear();
        _signal.Reset();
    }

    private static bool LooksLikeList(string dependency) =>
        dependency is ['[' or '"' or '\'', ..] || dependency.AsSpan().ContainsAny(',', ';', '，');

    private async Task<Placement> PlaceAsync(
        string? chosen, IReadOnlyList<string> dependsOn, ILookup<string, string> children, CancellationToken cancellationToken)
    {
        var spelled = new List<string>();
        foreach (string dependency in dependsOn)
        {
            string? found = await FindDependencyAsync(dependency, children, cancellationToken).ConfigureAwait(false);
            if (found is null && LooksLikeList(dependency))
            {
                return new Placement(chosen, [], $"no job has the name '{SchedulingRules.Shorten(dependency)}': "
                    + "give each dependency without quotes, in a key of its own such as DependsOn:0 and DependsOn:1");
            }
            spelled.Add(found ?? dependency);
        }
        return new Placement(chosen, spelled, null);
    }

    /// <returns>Null if the job is not known to exist.</returns>
    private async Task<string?> FindDependencyAsync(
        string dependency, ILookup<string, string> children, CancellationToken cancellationToken)
    {
        if (SiblingOf(parent.Path, dependency) is not { } sibling)
        {
            string path = dependency[0] == '/' ? dependency : Stored.PathOf(dependency);
            bool mayExist = !LooksLikeList(dependency) || await ExistsAsync(path, cancellationToken).ConfigureAwait(false);
            return mayExist ? dependency : null;
        }
        var registered = Stored.Registered(sibling);
        if (children[sibling].Union(registered).ToList() is [var only] && only == sibling)
            return dependency;
        var stored = await ReadAsync(children[sibling], null, cancellationToken).ConfigureAwait(false);
        return JobPlacement.FindDependency(sibling, stored, registered);
    }

    private async Task<bool> ExistsAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await parent.Client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is not null;
        }
        catch (Exception exception) when (exception is AccessDeniedException or ArgumentException)
        {
            return exception is AccessDeniedException;
        }
    }

    private Task<StoredJob[]> ReadAsync(IEnumerable<string> names, Action<WatchEvent>? notified, CancellationToken token) =>
        Task.WhenAll(names.Select(one => Stored.ReadAsync(one, notified, token)));
}
