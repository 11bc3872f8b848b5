using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;

namespace Coordination.Inspection.Scheduling;

/// <summary>Finds jobs by the data of their znodes. Their periods lack the results that are missing from the record.</summary>
internal static class JobReader
{
    /// <param name="client">Reads the claims.</param>
    /// <param name="tree">The znodes to search, with their data. Parents precede their children.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    public static async Task<List<DistributedJobStatus>> ReadAsync(
        ICoordinationClient client, IAsyncEnumerable<TreeZnode> tree, CancellationToken cancellationToken)
    {
        var found = new OrderedDictionary<string, FoundJob>();
        await foreach (var znode in tree.WithCancellation(cancellationToken))
        {
            if (IsPart(znode) && found.TryGetValue(Paths.Parent(znode.Path)!, out var parent) && parent.TryAdd(znode))
                continue;
            if (JobState.TryParse(znode.Data.Span) is { } state)
                found[znode.Path] = new FoundJob(znode.Path, new Znode(znode.Data, znode.Stat.GetValueOrDefault()), state);
            else if (IsProblem(znode) && EntryProblem.TryParse(znode.Data.Span) is { } problem)
                await AddProblemAsync(client, found, Paths.Parent(znode.Path)!, problem, cancellationToken);
        }
        return await ReadAhead.SelectAsync(found.Values, job => ReadStatusAsync(client, job, cancellationToken))
            .Select(static read => read.Result).ToListAsync(cancellationToken);
    }

    /// <summary>Whether a znode has the name of a job's control or record.</summary>
    public static bool IsPart(TreeZnode znode) => znode.Name is JobZnodes.ControlName or JobZnodes.RecordName;

    /// <summary>Whether a name is that of a job's result. Most znodes of a job are results, which no search needs.</summary>
    public static bool IsResult(string name) => ResultName.IsResult(name);

    /// <summary>Whether a znode can be the report of an instance about a job's entry.</summary>
    public static bool IsProblem(TreeZnode znode) => EntryProblem.IsName(znode.Name) && znode.Stat is { EphemeralOwner: not 0 };

    // The job of an entry that was never valid has no data.
    private static async Task AddProblemAsync(
        ICoordinationClient client, OrderedDictionary<string, FoundJob> found, string path, EntryProblem problem,
        CancellationToken cancellationToken)
    {
        if (!found.ContainsKey(path) && await PermittedReads.DataAsync(client, path, cancellationToken) is { Data.IsEmpty: true })
            found[path] = new FoundJob(path, default, null);
        if (found.GetValueOrDefault(path) is { Problems.Count: < EntryProblem.MaxPerJob } job)
            job.Problems.Add(problem);
    }

    private static async Task<DistributedJobStatus> ReadStatusAsync(
        ICoordinationClient client, FoundJob found, CancellationToken cancellationToken)
    {
        var running = found.State?.Running ?? [];
        var claims = running.Count == 0 ? null : await ReadClaimsAsync(client, found, cancellationToken);
        var snapshot = new JobSnapshot(
            found.State, found.Znode, found.Control, claims ?? [.. running.Select(static entry => entry.Claim).OfType<string>()])
        {
            Record = found.Record ?? TickRecord.Empty,
            Problems = found.Problems,
        };
        return JobEvaluator.StatusOf(found.Path, snapshot, DateTimeOffset.UtcNow);
    }

    // Null if the job or its ACL has changed since its data was read. The claim of a tick that has just ended would look lost.
    private static async Task<IReadOnlyList<string>?> ReadClaimsAsync(
        ICoordinationClient client, FoundJob job, CancellationToken cancellationToken)
    {
        try
        {
            var children = await client.GetChildrenAsync(job.Path, cancellationToken);
            return children.Stat.Mzxid == job.Znode.Stat.Mzxid ? children.Names : null;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or AccessDeniedException)
        {
            return null;
        }
    }

    private sealed record FoundJob(string Path, Znode Znode, JobState? State)
    {
        public List<EntryProblem> Problems { get; } = [];

        public JobControl? Control { get; private set; }

        public TickRecord? Record { get; private set; }

        public bool TryAdd(TreeZnode part)
        {
            if (part.Name == JobZnodes.ControlName)
            {
                Control = JobControl.TryParse(part.Data.Span);
                return Control is not null;
            }
            Record = TickRecord.TryParse(part.Data.Span);
            return Record is not null;
        }
    }
}
