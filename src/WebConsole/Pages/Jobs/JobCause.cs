using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>The job at the beginning of a chain of waits, with a link to the tick that the chain needs.</summary>
public sealed record JobCause(string Path, string Url, string Text)
{
    private const int MaxLength = 100;

    /// <returns>Null if the job waits for no other.</returns>
    internal static async Task<JobCause?> FindAsync(ConsoleRequest request, DistributedJobStatus job)
    {
        if (job.Waits.Where(static wait => wait.Dependency is not null).MaxBy(static wait => wait.Tick) is not { } first)
            return null;
        var time = first.Tick;
        var node = await JobWorkflow.ReadDependencyAsync(request, job, first.Dependency!);
        for (List<(string, DateTimeOffset)> visited = [(job.Path, time)]; node.Status is { } status && visited.Count < MaxLength;)
        {
            visited.Add((node.Path, time));
            var wait = WaitAt(status, time);
            JobNode? next = null;
            if (wait?.Dependency is { } dependency)
            {
                next = await JobWorkflow.ReadDependencyAsync(request, status, dependency);
            }
            else if (node.StateAt(time) == TickState.Skipped)
            {
                // A tick that has given up its wait leaves no record of it.
                var dependencies = await JobWorkflow.ReadDependenciesAsync(request, status);
                next = dependencies.FirstOrDefault(other => other.StateAt(time) is TickState.Failed or TickState.Skipped);
            }
            if (next is null || visited.Contains((next.Path, wait?.Tick ?? time)))
                break;
            node = next;
            time = wait?.Tick ?? time;
        }
        return Describe(node, time);
    }

    private static TickWait? WaitAt(DistributedJobStatus job, DateTimeOffset time) =>
        job.Waits.FirstOrDefault(wait => wait.Tick <= time && (wait.Tick == job.Next || !(wait.NextTick <= time)));

    private static JobCause Describe(JobNode node, DateTimeOffset time)
    {
        if (node.Status is not { } job)
            return new JobCause(node.Path, "/jobs", "It does not exist, is not a job, or is hidden by its ACL.");
        string text = node.StateAt(time) switch
        {
            _ when WaitAt(job, time) is { } wait => $"It waits for {wait.Reason}.",
            _ when job.Next <= time && job.IsPaused => "It is paused.",
            _ when job.Next <= time => job.Running.Count > 0 ? "An earlier tick has not ended." : "No instance has started it.",
            TickState.Failed when job.Last is { Message: { } message } last && last.Tick <= time => $"It has failed: {message}",
            TickState.Failed => "It has failed.",
            TickState.Started => "Its run has not ended.",
            TickState.Skipped => "Its tick was skipped or moved.",
            TickState.Dropped => "A change of the schedule has dropped its tick.",
            TickState.Succeeded when job.Requested.Count > 0 => "An operator has requested another run.",
            TickState.Succeeded => "It has succeeded meanwhile, but no instance has started the next job.",
            _ => "It has no result for that time.",
        };
        string url = Urls.Of("job", job.Path).With(("from", JobSpan.Exact(time)), ("until", JobSpan.Exact(time.AddSeconds(1))));
        return new JobCause(job.Path, url, text);
    }
}
