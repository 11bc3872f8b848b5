using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Finds the jobs that depend on a job. Only the dependents record that, so it walks a subtree.</summary>
internal static class DependentSearch
{
    private const int MaxInFlight = 128;
    private const int MaxZnodes = 1_000_000;

    /// <returns>The path of the job, and those of its direct and indirect dependents that the client may read. Also the
    /// direct dependents of each.</returns>
    internal static async Task<(List<string> Paths, ILookup<string, string> Dependents)> FindAsync(
        ICoordinationClient client, string job, string root, CancellationToken cancellationToken)
    {
        // A wrong root must not look like one without dependents.
        await client.GetDataAsync(root, cancellationToken).ConfigureAwait(false);
        var jobs = new List<(string Path, JobPolicy Policy)>();
        List<string> paths = [root];
        for (int done = 0; done < paths.Count;)
        {
            if (paths.Count > MaxZnodes)
                throw new InvalidOperationException(Invariant($"{root} has over {MaxZnodes} znodes; search a smaller subtree"));
            var batch = paths.GetRange(done, Math.Min(MaxInFlight, paths.Count - done));
            var read = await Task.WhenAll(batch.Select(path => ReadAsync(client, path, cancellationToken))).ConfigureAwait(false);
            foreach (var (path, (children, policy)) in batch.Zip(read))
            {
                paths.AddRange(children.Where(static name => !ResultName.IsResult(name)).Select(name => Child(path, name)));
                if (policy is not null)
                    jobs.Add((path, policy));
            }
            done += batch.Count;
        }
        HashSet<string> existing = [job, .. paths];
        var dependents = jobs
            .SelectMany(one => one.Policy.DependenciesOf(one.Path, existing.Contains).Select(dependency => (dependency, one.Path)))
            .ToLookup(static edge => edge.dependency, static edge => edge.Path);
        List<string> found = [job];
        for (int index = 0; index < found.Count; index++)
            found.AddRange([.. dependents[found[index]].Except(found).Order(StringComparer.Ordinal)]);
        return (found, dependents);
    }

    private static string Child(string path, string name) => $"{path.TrimEnd('/')}/{name}";

    private static async Task<(IReadOnlyList<string> Children, JobPolicy? Policy)> ReadAsync(
        ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            var children = await OptionalRead.ChildrenAsync(client, path, cancellationToken).ConfigureAwait(false);
            var record = children.Contains(JobZnodes.RecordName)
                ? await OptionalRead.DataAsync(client, Child(path, JobZnodes.RecordName), cancellationToken).ConfigureAwait(false)
                : null;
            return (children, TickRecord.TryParse(record.GetValueOrDefault().Data.Span)?.Policy);
        }
        catch (AccessDeniedException)
        {
            return ([], null);
        }
    }
}
