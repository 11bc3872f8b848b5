using Coordination.Client.Recipes;

namespace Coordination.WebConsole.Pages.Jobs;

/// <summary>Ticks of a job with one of the <see cref="JobGrid.States"/>, and what they wait for.</summary>
public sealed record JobSpan(DateTimeOffset From, DateTimeOffset Until, string State, string? Detail = null)
{
    /// <summary>Whether <see cref="From"/> is known to be its only tick.</summary>
    internal bool IsOneTick { get; init; }

    internal bool HasEnded { get; init; }

    /// <summary>The commands for these ticks, with their labels.</summary>
    internal (string Action, string Label)[] Commands { get; init; } = [];

    internal static string Exact(DateTimeOffset time) =>
        FormattableString.Invariant($"{time.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fff}Z");

    internal static IEnumerable<JobSpan> Of(DistributedJobStatus job, DateTimeOffset now)
    {
        string waiting = job.IsOverdue ? "overdue" : "waiting";
        foreach (var period in job.Periods)
        {
            if (period.State != TickState.Started)
                yield return new(period.From, period.Until, period.State.ToString().ToLowerInvariant()) { HasEnded = true };
        }
        foreach (var run in job.Running)
        {
            string? wait = run.Owner is not null ? null
                : job.Waiting.FirstOrDefault(one => one.Tick == run.Tick).Reason
                    ?? (run.RetryAt is { } at ? $"a retry at {Display.Utc(at)}" : "a takeover");
            var until = job.Periods.FirstOrDefault(period => period.From == run.Tick)?.Until ?? run.Tick;
            yield return new(run.Tick, until, wait is null ? "running" : waiting, wait is null ? null : $"waits for {wait}")
            {
                IsOneTick = true,
                Commands = [("cancel", "Cancel the run")],
            };
        }
        foreach (var (tick, reason) in job.Waiting.Where(wait => job.Running.All(run => run.Tick != wait.Tick)))
        {
            yield return new(tick, tick == job.Next ? now : tick, waiting, $"waits for {reason}")
            {
                IsOneTick = true,
                Commands = [("force", "Run without dependencies"), ("mark", "Mark as succeeded"), ("cancel", "Skip")],
            };
        }
        foreach (var (first, last) in job.Requested)
            yield return new(first, last < now ? last + JobSchedule.Precision : last, "requested");
        if (job.Next is { } next && next <= now && job.Waiting.All(wait => wait.Tick != next))
        {
            string cause = job.IsPaused ? "the end of the pause" : job.Running.Count > 0 ? "an earlier run" : "an instance";
            yield return new(next, now, job.IsOverdue || job.IsHanging ? waiting : "due", $"waits for {cause}");
        }
    }

    internal bool Overlaps(DateTimeOffset from, DateTimeOffset until) => From < until && (Until > from || From >= from);
}
