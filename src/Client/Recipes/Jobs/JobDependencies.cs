using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>Why a tick cannot start.</summary>
/// <param name="Reason">What it waits for, in words.</param>
/// <param name="IsStuck">Whether only an operator can end the wait.</param>
internal sealed record Obstacle(string Reason, bool IsStuck = false)
{
    /// <summary>The job that the tick waits for; null for anything else.</summary>
    internal string? Dependency { get; init; }

    /// <summary>The later ticks before this time must wait, too, except perhaps the last one.</summary>
    internal DateTimeOffset Until { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>If the tick is earlier than the first one of a dependency, its <see cref="TickRange.PrematureJobs"/>.</summary>
    internal string? PrematureJobs { get; init; }

    internal int Severity => PrematureJobs is not null ? 2 : IsStuck ? 1 : 0;
}

/// <summary>The rule of <see cref="DistributedJobOptions.DependsOn"/>, applied to snapshots.</summary>
/// <param name="job">The job that waits.</param>
/// <param name="inputs">The snapshots.</param>
/// <param name="cycles">The search in the same inputs.</param>
internal sealed class JobDependencies(DistributedJob job, JobInputs inputs, CycleSearch cycles)
{
    private const int MaxPrematureLength = 2000;

    /// <summary>The jobs that the inputs lack. The answers are valid only while this is empty.</summary>
    internal HashSet<string> Unread { get; } = [];

    /// <returns>Null if each dependency has a success for the time of the tick.</returns>
    internal Obstacle? Check(DateTimeOffset tick)
    {
        if (inputs.Job.Record.Forced.Contains(tick))
            return null;
        Obstacle? worst = null;
        foreach (string path in job.DependencyPaths)
        {
            if (Check(path, tick) is { } obstacle && (worst is null || obstacle.Severity > worst.Severity))
                worst = obstacle with { Dependency = path };
        }
        return worst;
    }

    private Obstacle? LookUp(string path, JobSnapshot other, DateTimeOffset time)
    {
        string paused = other.Control.IsPaused ? ", which is paused" : "";
        if (other.State!.Next <= time)
            return new Obstacle(Invariant($"tick {other.State.Next:u} of {path}{paused}"));
        if (other.Control.Requests.FirstOrDefault(one => one.First <= time && time < other.EndOf(one)) is { } request)
        {
            // Otherwise a forgotten request would stop the schedules of all dependents.
            bool isStuck = other.State.IsRemoved || other.Control.WaitOf(request.First) is { IsStuck: true };
            return new Obstacle($"a requested run of {path}{(isStuck ? ", which waits for an operator" : "")}", isStuck)
            {
                Until = other.EndOf(request),
            };
        }
        var range = other.Record.At(time);
        var until = range?.Until ?? other.Record.AtOrAfter(time)?.From ?? DateTimeOffset.MaxValue;
        if ((range?.Owner ?? other.UnboundedRunAt(time)) is { } run)
        {
            return other.State.IsRemoved && !other.State.Running.Any(entry => entry.Tick == run.Tick && other.IsClaimed(entry))
                ? Stuck(Invariant($"tick {run.Tick:u} of {path}, which was removed"))
                : new Obstacle(Invariant($"tick {run.Tick:u} of {path}")) { Until = until };
        }
        if (range is null)
        {
            var unknown = Stuck(Invariant($"{path}, which has no result for its last tick up to {time:u}"));
            return time < other.FirstTick ? unknown with { PrematureJobs = WithThisJob("") } : unknown;
        }
        if (range.RemovedTick > other.State.Cursor)
            return new Obstacle(Invariant($"tick {range.RemovedTick:u} of {path}{paused}")) { Until = until };
        // A range can have several ticks, so only the last result shows which one covers the time.
        if (range.State == TickState.Failed && other.State.Last is { IsMark: false } last
            && range.From <= last.Tick && last.Tick <= time && time < (last.NextTick ?? range.Until))
        {
            return Stuck(Invariant($"the tick {last.Tick:u} of {path}, which has failed"));
        }
        string outcome = range.State switch
        {
            TickState.Failed => "has failed",
            TickState.Dropped => "a change of the schedule has dropped",
            _ => "was skipped",
        };
        if (range.State == TickState.Succeeded)
            return null;
        var ended = Stuck(Invariant($"the tick for {time:u} of {path}, which {outcome}"));
        // Jobs that need each other's previous ticks would skip all ticks without an alert. An operator must force the first one.
        return range.PrematureJobs is { } jobs && !jobs.Split('\n').Contains(job.Path)
            ? ended with { PrematureJobs = WithThisJob(jobs) }
            : ended;

        Obstacle Stuck(string reason) => new(reason, IsStuck: true) { Until = until };
    }

    private string WithThisJob(string jobs) => string.Concat($"{jobs}{job.Path}\n".TakeLast(MaxPrematureLength));

    private Obstacle? Check(string path, DateTimeOffset tick)
    {
        if (Find(path) is not { } other)
            return new Obstacle(inputs.Others.GetValueOrDefault(path)?.Problem ?? path, IsStuck: true);
        if (LookUp(path, other, tick) is not { } obstacle)
            return null;
        if (cycles.Find(path, other, tick) is { } cycle)
            return obstacle with { Reason = cycle, IsStuck = true };
        // A replacement can itself have been replaced.
        HashSet<DateTimeOffset> visited = [];
        for (var time = tick; !visited.Contains(time) && FindReplacement(other, time, tick) is { } replacement;)
        {
            visited.Add(time);
            time = replacement.Tick;
            if (LookUp(path, other, time) is not { } later)
                return null;
            obstacle = later with { Until = obstacle.Until };
        }
        return obstacle;
    }

    // The extract of 02:01 can serve the daily report of 02:00, but tomorrow's daily extract cannot. A tick that a new schedule has
    // moved serves all dependents, also if it has moved again and is now later than their next tick.
    private Replacement? FindReplacement(JobSnapshot other, DateTimeOffset time, DateTimeOffset tick) =>
        other.Record.At(time) is { Replacement: { } replacement } range
        && (replacement.Tick > time || range.RemovedTick <= other.State!.Cursor)
        && (range.ForeignTick is not null || replacement.Next <= job.Unbounded.EndOf(tick))
        && !other.Control.Requests.Any(request => request.First <= time && time < other.EndOf(request))
            ? replacement
            : null;

    private JobSnapshot? Find(string path)
    {
        if (!inputs.Others.TryGetValue(path, out var other))
            Unread.Add(path);
        return other?.Snapshot;
    }
}
