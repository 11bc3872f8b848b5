using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Finds the ticks that rest on a requested run, directly or through other jobs. It sends no requests.</summary>
/// <param name="jobs">The job of the run, and all jobs that depend on it.</param>
/// <param name="dependents">The paths of the direct dependents of each job.</param>
/// <param name="readSchedule">Reads the description of a schedule; returns null if it cannot.</param>
internal sealed class DependentRuns(
    IReadOnlyList<OperatorCommands> jobs, ILookup<string, string> dependents, Func<string, JobSchedule?> readSchedule)
{
    private const int MaxSteps = 100_000;

    private readonly Dictionary<string, List<RunRequest>> _requests = jobs.ToDictionary(
        static job => job.Path, static _ => new List<RunRequest>());

    /// <returns>The requests for each job.</returns>
    internal Dictionary<string, List<RunRequest>> Plan(RunRequest rerun)
    {
        var open = new Queue<(OperatorCommands Job, RunRequest Request)>([(jobs[0], rerun)]);
        _requests[jobs[0].Path].Add(rerun);
        for (int steps = 0; open.TryDequeue(out var next); steps++)
        {
            if (steps == MaxSteps)
                throw new InvalidOperationException("too many runs depend on this tick; fill each job");
            // A job may depend on the previous tick of its own successor. The rerun does not continue into its later ticks.
            foreach (var dependent in jobs.Skip(1).IntersectBy(dependents[next.Job.Path], static job => job.Path))
            {
                foreach (var request in Affected(dependent, next.Job, next.Request))
                {
                    if (TryAdd(_requests[dependent.Path], request))
                        open.Enqueue((dependent, request));
                }
            }
        }
        return _requests;
    }

    // A job that is reached on two paths runs each tick once.
    private static bool TryAdd(List<RunRequest> requests, RunRequest request)
    {
        var overlapping = requests.FindAll(other => other.First <= request.Last && request.First <= other.Last);
        if (overlapping.Exists(other => other.Contains(request.First) && other.Contains(request.Last)))
            return false;
        requests.RemoveAll(overlapping.Contains);
        overlapping.Add(request);
        requests.Add(overlapping.MaxBy(static one => one.Last)! with { First = overlapping.Min(static one => one.First) });
        return true;
    }

    // The replacement of a tick that has moved twice lies in the range of its second move.
    private static List<TickRange> FindReplaced(TickRecord record, DateTimeOffset from, DateTimeOffset until)
    {
        List<TickRange> replaced = [.. ReplacedIn(from, until)];
        for (int index = 0; index < replaced.Count; index++)
        {
            if (replaced[index] is { ForeignTick: not null } moved)
                replaced = [.. replaced.Union(ReplacedIn(moved.From, moved.Until))];
        }
        return replaced;

        IEnumerable<TickRange> ReplacedIn(DateTimeOffset first, DateTimeOffset end) =>
            record.Ranges.Where(one => one.Replacement is { } by && first <= by.Tick && by.Tick < end);
    }

    private IEnumerable<RunRequest> Affected(OperatorCommands dependent, OperatorCommands source, RunRequest run)
    {
        var until = run.Until ?? readSchedule(source.Job.State!.Schedule)?.EndOf(run.Last) ?? throw new InvalidOperationException(
            Invariant($"{source.Path} has no results of its own for the ticks from {run.First:u}, and its schedule cannot be read ")
            + "here; use 'coordination job rerun --dependents', or fill each job");
        if (TicksIn(dependent, run.First, until) is { } direct)
            yield return direct;
        foreach (var range in FindReplaced(source.Job.Record, run.First, until))
        {
            if (TicksIn(dependent, range.From, range.Until) is not { } served)
                continue;
            if (range.ForeignTick is not null)
                yield return served;
            else if (run.Contains(range.Replacement!.Tick) && served.Until >= range.Replacement.Next)
                yield return served with { First = served.Last };
        }
    }

    /// <returns>Null if the job is removed, or has no past tick in the period. The request has an end only if its ticks are
    /// known.</returns>
    private RunRequest? TicksIn(OperatorCommands job, DateTimeOffset from, DateTimeOffset until)
    {
        var state = job.Job.State!;
        if (state.IsRemoved || job.Job.Record.AtOrAfter(from) is not { } known)
            return null;
        // The job may be younger than its dependency.
        var first = known.From > from ? known.From : from;
        var last = JobSchedule.Truncate(until <= state.Cursor ? until.AddTicks(-1) : state.Cursor);
        if (first > last)
            return null;
        var request = new RunRequest(first, last, true);
        var ticks = job.ScheduledTicks.Order().ToList();
        if (readSchedule(state.Schedule) is { } schedule)
        {
            if (request.OnTicksOf(schedule) is not { } exact)
                return null;
            // The description of a schedule lacks EndAt. The last tick of a job that has ended covers all later time.
            bool hasLastTick = state.Next is null && !ticks.Exists(one => one.Tick >= exact.Until);
            return hasLastTick ? exact with { Until = state.Frontier } : exact;
        }
        var inside = ticks.FindAll(one => one.FirstTick <= last && one.Tick >= first);
        if (!ticks.Exists(one => one.FirstTick <= first) || inside.Exists(one => one.FirstTick < first || one.Tick > last))
            return request;
        var end = ticks.Select(static one => one.FirstTick).FirstOrDefault(tick => tick > last, state.Frontier);
        return inside.Count == 0 ? null : new RunRequest(inside[0].FirstTick, inside[^1].Tick, true, end);
    }
}
