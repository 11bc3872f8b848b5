using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Reading;

/// <summary>A recurring job; see <see cref="DistributedJobStatus"/>.</summary>
public sealed record Job(
    string Path, string Schedule, DateTimeOffset? Next, bool IsOverdue, IReadOnlyList<JobRun> Running, JobEnd? Last, bool IsPaused,
    bool IsHanging, IReadOnlyList<JobWait> Waiting, IReadOnlyList<JobRange> Requested, bool HasDroppedTick,
    bool HasMissedTicks, IReadOnlyList<string> EntryErrors, IReadOnlyList<string> EntryWarnings)
{
    internal bool NeedsAttention =>
        IsOverdue || IsHanging || Last is { HasSucceeded: false } || Running.Any(static tick => tick.Owner is null);

    internal static Job Of(DistributedJobStatus job) => new(
        job.Path, job.Schedule, job.Next, job.IsOverdue,
        [
            .. job.Running.Select(static tick =>
                new JobRun(tick.Tick, tick.Owner, tick.Attempt, tick.Started, tick.RetryAt, tick.Message, tick.IsCancelled)),
        ],
        job.Last is { } last ? JobEnd.Of(last) : null, job.IsPaused, job.IsHanging,
        [.. job.Waiting.Select(static wait => new JobWait(wait.Tick, wait.Reason))],
        [.. job.Requested.Select(static range => new JobRange(range.First, range.Last))], job.HasDroppedTick,
        job.MissedPeriods.Count > 0, job.EntryErrors, job.EntryWarnings);
}

/// <summary>A tick without a result. Its owner is null while it waits for a takeover or a retry.</summary>
public sealed record JobRun(
    DateTimeOffset Tick, string? Owner, int Attempt, DateTimeOffset Started, DateTimeOffset? RetryAt, string? Message,
    bool IsCancelled);

/// <summary>A tick that waits for a dependency or a slot.</summary>
public sealed record JobWait(DateTimeOffset Tick, string Reason);

/// <summary>Requested runs that have not started.</summary>
public sealed record JobRange(DateTimeOffset First, DateTimeOffset Last);

/// <summary>A <see cref="JobResult"/>. Its outcome is succeeded, failed, skipped or abandoned.</summary>
public sealed record JobEnd(
    DateTimeOffset Tick, string Outcome, string? Owner, int Attempts, DateTimeOffset? Started, DateTimeOffset Finished,
    string? Message, DateTimeOffset FirstTick, long Run)
{
    internal bool HasSucceeded => Outcome == "succeeded";

    internal static JobEnd Of(JobResult result) => new(
        result.Tick, result.Outcome.ToString().ToLowerInvariant(), result.Owner, result.Attempts, result.Started, result.Finished,
        result.Message, result.FirstTick, result.Run);
}

/// <summary>A job with its kept results, oldest tick first.</summary>
public sealed record JobDetails(Job Job, IReadOnlyList<JobEnd> Results, IReadOnlyList<TickPeriod> Periods, long ForgottenPeriods);

/// <summary>A <see cref="JobPeriod"/>. Its state is started, succeeded, failed, skipped or dropped.</summary>
public sealed record TickPeriod(DateTimeOffset From, DateTimeOffset? Until, string State)
{
    internal static TickPeriod Of(JobPeriod period) =>
        new(period.From, period.Until == DateTimeOffset.MaxValue ? null : period.Until, period.State.ToString().ToLowerInvariant());
}
