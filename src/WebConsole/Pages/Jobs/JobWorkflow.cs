using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>A job between its direct dependencies and the direct dependents below <c>SearchRoot</c>.</summary>
public sealed record JobWorkflow(
    IReadOnlyList<JobNode> Dependencies, JobNode Job, IReadOnlyList<JobNode> Dependents, JobCause? Cause, string SearchRoot,
    IReadOnlyList<string> Notes)
{
    private const int MaxDependents = 100;

    internal JobNames Names { get; } = JobNames.Of(Dependencies.Append(Job).Concat(Dependents).Select(static node => node.Path));

    internal static async Task<JobWorkflow> ReadAsync(ConsoleRequest request, DistributedJobStatus job)
    {
        // Only the dependents record the relation, and a walk of the whole tree would delay each visit.
        string root = request.Query("dependents") == "all" ? "/" : Paths.Parent(job.Path)!;
        var client = await request.GetClientAsync();
        var scan = new TreeScan(request);
        var znodes = SchedulingZnodes.FindAsync(client, scan.ReadAsync(root), request.Token);
        var jobs = await PermittedReads.OrAsync<List<DistributedJobStatus>?>(
            null, async () => await JobReader.ReadAsync(client, znodes, request.Token));
        var notes = jobs is null ? [$"You may not search {root} for dependents."] : scan.Notes;
        jobs ??= [];
        HashSet<string> paths = [job.Path, .. jobs.Select(static other => other.Path)];
        var dependents = jobs.FindAll(other => other.Policy?.DependenciesOf(other.Path, paths.Contains).Contains(job.Path) == true);
        if (dependents.Count > MaxDependents)
            notes.Add($"Only {MaxDependents} of {dependents.Count:N0} dependents are shown.");
        var shown = dependents.OrderByDescending(static other => other.NeedsAttention).Take(MaxDependents);
        return new JobWorkflow(
            await ReadDependenciesAsync(request, job), JobNode.Of(job), [.. shown.Select(JobNode.Of)],
            await JobCause.FindAsync(request, job), root, notes);
    }

    internal static Task<JobNode[]> ReadDependenciesAsync(ConsoleRequest request, DistributedJobStatus job) => Task.WhenAll(
        (job.Policy?.DependsOn ?? []).Where(static path => path is ['/', ..]).Take(JobControl.MaxEntries)
            .Select(path => ReadDependencyAsync(request, job, path)));

    /// <summary>Reads a job by the path that the instances of its dependent use.</summary>
    internal static async Task<JobNode> ReadDependencyAsync(ConsoleRequest request, DistributedJobStatus job, string dependency)
    {
        List<string> paths = [.. job.Policy?.Locate(job.Path, dependency) ?? [dependency]];
        foreach (string path in paths)
        {
            if (await TryReadAsync(request, path) is { } status)
                return JobNode.Of(status);
        }
        return new JobNode(paths.LastOrDefault(dependency), null);
    }

    /// <returns>Null if the znode is missing, hidden, or not a job.</returns>
    internal static async Task<DistributedJobStatus?> TryReadAsync(ConsoleRequest request, string path)
    {
        try
        {
            return await new DistributedJobController(await request.GetClientAsync(), path).GetStatusAsync(request.Token);
        }
        catch (Exception exception) when (
            exception is NoNodeException or AccessDeniedException or InvalidDataException or ArgumentException)
        {
            return null;
        }
    }
}

/// <summary>A job in the drawing. Its status is null if it cannot be read.</summary>
public sealed record JobNode(string Path, DistributedJobStatus? Status)
{
    internal string State => Status switch
    {
        null => "not found",
        { EntryErrors.Count: > 0 } => "invalid",
        { IsPaused: true } => "paused",
        { IsOverdue: true } => "overdue",
        _ when Status.Running.Any(static run => run.Owner is not null) => "running",
        { Waiting.Count: > 0 } or { Running.Count: > 0 } => "waiting",
        { HasFailed: true } => "failed",
        _ when StateAt(DateTimeOffset.UtcNow) == TickState.Skipped => "skipped",
        { Last: null } => "new",
        _ => "succeeded",
    };

    internal static JobNode Of(DistributedJobStatus job) => new(job.Path, job);

    internal TickState? StateAt(DateTimeOffset time) =>
        Status?.Periods.FirstOrDefault(period => period.From <= time && time < period.Until)?.State;
}
