using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Reading;

/// <summary>The partitions of a group, in order.</summary>
public sealed record PartitionList(string Path, IReadOnlyList<PartitionInfo> Partitions);

/// <inheritdoc cref="PartitionStatus"/>
public sealed record PartitionInfo(
    int Partition, string? Owner, string? Token, string? Assigned, IReadOnlyList<string> Standbys, bool IsOwnerHidden);

/// <summary>The jobs and the groups of partitions in a subtree. Jobs that need attention come first, and removed
/// ones last.</summary>
public sealed record JobReport(IReadOnlyList<Job> Jobs, IReadOnlyList<PartitionList> Groups, IReadOnlyList<string> Notes)
{
    private const int MaxJobs = 200;
    private const int MaxGroups = 50;

    // Each takes two reads. One group can have that many.
    private const int MaxPartitions = 10_000;

    /// <summary>Reads those below the request's znode whose paths contain a text.</summary>
    internal static async Task<JobReport> ReadAsync(ConsoleRequest request, string search)
    {
        var (report, jobs) = await ReadAllAsync(request, search);
        string[] more = jobs.Count > MaxJobs
            ? [$"Only {MaxJobs} of {jobs.Count:N0} jobs are shown. Choose a path to see others."] : [];
        return report with { Jobs = [.. jobs.Take(MaxJobs).Select(Job.Of)], Notes = [.. report.Notes, .. more] };
    }

    /// <returns>A report without jobs, and all jobs in their order.</returns>
    internal static async Task<(JobReport, List<DistributedJobStatus>)> ReadAllAsync(ConsoleRequest request, string search)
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
        if (foundGroups > groups.Count)
            notes.Add($"Only {groups.Count} of {foundGroups:N0} groups of partitions are shown. Choose a path to see others.");
        var lists = partitions.GroupBy(static partition => partition.Group)
            .Select(static group => new PartitionList(group.Key, [.. group.Select(Describe)]));
        return (new JobReport([], [.. lists], notes), [.. jobs.OrderBy(RankOf)]);

        TreeZnode CollectGroup(TreeZnode znode)
        {
            // Parsing anything else would cost an exception.
            if (znode.Data.Span.IndexOf("\"partitions\""u8) < 0)
                return znode;
            if (PartitionAssignment.TryParse(znode.Data.Span) is not { Partitions.Count: > 0 and var count })
                return znode;
            if (++foundGroups <= MaxGroups && (foundPartitions += count) <= MaxPartitions)
                groups.Add(znode);
            return znode;
        }
    }

    private static int RankOf(DistributedJobStatus job) =>
        job.EntryErrors.Count > 0 ? 0 : job.IsRemoved ? 2 : Job.Of(job).NeedsAttention ? 0 : 1;

    private static PartitionInfo Describe(PartitionStatus partition) => new(
        partition.Index, partition.Owner, partition.FencingToken is { } token ? Ids.Format(token) : null, partition.Assigned,
        partition.Standbys, partition.IsOwnerHidden);
}
