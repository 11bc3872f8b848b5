using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Reading;

/// <summary>A recurring job.</summary>
/// <param name="Path">Its znode.</param>
/// <param name="Schedule">The description of its schedule.</param>
/// <param name="Next">The first tick that no instance has claimed; null if there is none.</param>
/// <param name="IsOverdue">Whether that tick is a minute late, and waits for no other. Then no instance of the job runs.</param>
/// <param name="Running">The ticks without a result.</param>
/// <param name="Last">The result of the latest tick that has run.</param>
public sealed record Job(
    string Path, string Schedule, DateTimeOffset? Next, bool IsOverdue, IReadOnlyList<JobRun> Running, JobEnd? Last)
{
    internal bool NeedsAttention =>
        IsOverdue || Last is { HasSucceeded: false } || Running.Any(static tick => tick.Owner is null);
}

/// <summary>A tick without a result. Its owner is null while it waits for a takeover.</summary>
public sealed record JobRun(DateTimeOffset Tick, string? Owner, int Attempt, DateTimeOffset Started);

/// <summary>The result of a tick. Its outcome is succeeded, failed or abandoned.</summary>
public sealed record JobEnd(
    DateTimeOffset Tick, string Outcome, string? Owner, int Attempts, DateTimeOffset? Started, DateTimeOffset Finished,
    string? Message)
{
    internal bool HasSucceeded => Outcome == "succeeded";
}

/// <summary>The partitions of a group, in order.</summary>
public sealed record PartitionList(string Path, IReadOnlyList<PartitionInfo> Partitions);

/// <inheritdoc cref="PartitionStatus"/>
public sealed record PartitionInfo(
    int Partition, string? Owner, string? Token, string? Assigned, IReadOnlyList<string> Standbys, bool IsOwnerHidden);

/// <summary>The jobs and the groups of partitions in a subtree. Jobs that need attention come first.</summary>
public sealed record JobReport(IReadOnlyList<Job> Jobs, IReadOnlyList<PartitionList> Groups, IReadOnlyList<string> Notes)
{
    private const int MaxJobs = 200;
    private const int MaxGroups = 50;

    // Each takes two reads. One group can have that many.
    private const int MaxPartitions = 10_000;

    private static readonly TimeSpan _overdueAfter = TimeSpan.FromMinutes(1);

    /// <summary>Reads those below the request's znode whose paths contain a text.</summary>
    internal static async Task<JobReport> ReadAsync(ConsoleRequest request, string search)
    {
        var client = await request.GetClientAsync();
        var scan = new TreeScan(request);
        var tree = scan.ReadAsync(request.Path).Where(znode => znode.Path.Contains(search, StringComparison.OrdinalIgnoreCase));
        var groups = new List<TreeZnode>();
        int foundGroups = 0, foundPartitions = 0;
        var jobs = await JobReader.ReadAsync(
            client, SchedulingZnodes.FindAsync(client, tree, request.Token).Select(CollectGroup), request.Token);
        var partitions = await PartitionReader.ReadAsync(client, groups.ToAsyncEnumerable(), request.Token);
        var notes = scan.Notes;
        if (jobs.Count > MaxJobs)
            notes.Add($"Only {MaxJobs} of {jobs.Count:N0} jobs are shown. Choose a path to see others.");
        if (foundGroups > groups.Count)
            notes.Add($"Only {groups.Count} of {foundGroups:N0} groups of partitions are shown. Choose a path to see others.");
        return new JobReport(
            [.. jobs.Select(Describe).OrderByDescending(static job => job.NeedsAttention).Take(MaxJobs)],
            [
                .. partitions.GroupBy(static partition => partition.Group)
                    .Select(static group => new PartitionList(group.Key, [.. group.Select(Describe)])),
            ],
            notes);

        TreeZnode CollectGroup(TreeZnode znode)
        {
            if (PartitionAssignment.TryParse(znode.Data.Span) is not { Partitions.Count: > 0 and var count })
                return znode;
            if (++foundGroups <= MaxGroups && (foundPartitions += count) <= MaxPartitions)
                groups.Add(znode);
            return znode;
        }
    }

    private static Job Describe(JobStatus job) => new(
        job.Path, job.Schedule, job.Next,
        IsOverdue: job.Next < DateTimeOffset.UtcNow - _overdueAfter && job.Running.All(static tick => tick.Owner is null),
        [.. job.Running.Select(static tick => new JobRun(tick.Tick, tick.Owner, tick.Attempt, tick.Started))],
        job.Last is not { } last ? null : new JobEnd(
            last.Tick, last.Outcome.ToString().ToLowerInvariant(), last.Owner, last.Attempts, last.Started, last.Finished,
            last.Message));

    private static PartitionInfo Describe(PartitionStatus partition) => new(
        partition.Index, partition.Owner, partition.FencingToken is { } token ? Ids.Format(token) : null, partition.Assigned,
        partition.Standbys, partition.IsOwnerHidden);
}
