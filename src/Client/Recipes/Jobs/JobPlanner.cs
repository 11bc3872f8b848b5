namespace Coordination.Client.Recipes;

/// <summary>The part of <see cref="JobEvaluator"/> that proposes ticks to claim.</summary>
internal abstract class JobPlanner(JobInstance instance)
{
    protected JobInstance Instance => instance;

    protected DistributedJob Job => instance.Job;

    protected JobSchedule Schedule => Job.Schedule;

    protected DistributedJobOptions Options => Job.Options;

    internal static JobResult Skipped(DateTimeOffset first, DateTimeOffset last, DateTimeOffset now, string reason) =>
        new() { Tick = last, FirstTick = first, Outcome = JobOutcome.Skipped, Finished = now, Message = reason };

    internal abstract JobStep Plan(JobSnapshot snapshot, JobDependencies dependencies, DateTimeOffset now);

    /// <summary>Why this instance does not take over a tick; null if it does.</summary>
    protected virtual string? ReasonToAbandon(RunningTick entry) => null;

    protected virtual TimeSpan DelayOf(RunningTick entry) => entry.Claim is null ? TimeSpan.Zero : entry.TakeoverDelay;

    /// <summary>Plans for the running ticks that have no owner.</summary>
    /// <returns>A write that ends one of them, or the choice of those that can start again.</returns>
    protected JobStep PlanTakeovers(JobSnapshot snapshot, IEnumerable<RunningTick> entries, DateTimeOffset now)
    {
        var (state, control) = (snapshot.State!, snapshot.Control);
        var candidates = new List<Candidate>();
        DateTimeOffset? wake = null;
        foreach (var entry in entries.Where(entry => !snapshot.IsClaimed(entry)))
        {
            var run = control.RunOf(entry.Tick);
            var start = snapshot.AwaitsRetry(entry, now) ? run.RetryAt : now + RemainingDelay(entry);
            if (start > now)
            {
                wake = Earliest(wake, start);
                continue;
            }
            if (run.IsCancelled)
                return new JobStep.Write(state, control, [entry.ToResult(JobOutcome.Failed, now, run.DescribeCancellation())]);
            int takeovers = entry.Takeovers + (entry.Claim is null ? 0 : 1);
            string? reason = ReasonToAbandon(entry)
                ?? (takeovers > Options.MaxTakeovers ? "its owner was lost, and the limit of takeovers is reached" : null);
            if (reason is not null)
                return new JobStep.Write(state, control, [entry.ToResult(JobOutcome.Abandoned, now, reason)]);
            var attempt = NewAttempt(entry.Tick, now) with { Attempt = entry.Attempt + 1, Takeovers = takeovers };
            candidates.Add(new Candidate(Claim(state, control.With(run with { RetryAt = null }), attempt, [])));
        }
        return new JobStep.Choose(candidates, wake);
    }

    protected TimeSpan RemainingDelay(RunningTick entry) => DelayOf(entry) - (instance.Uptime - instance.LostSince[entry]);

    /// <summary>Whether the overlap policy lets another tick start. All running ticks are in one znode.</summary>
    protected bool HasRoom(JobState state) =>
        state.Running.Count < (Options.Overlap == OverlapPolicy.Allow ? JobControl.MaxEntries : 1);

    /// <summary>Whether a tick yields to its successor if it cannot start without an operator.</summary>
    protected bool MaySkip(JobState state, DateTimeOffset tick, DateTimeOffset now) =>
        Options.MissedTicks != MissedTickPolicy.RunAll && state.Due(Schedule).Next(tick) <= now;

    protected JobState WithOwnSchedule(JobState state) => state.WithScheduleOf(Job);

    protected RunningTick NewAttempt(DateTimeOffset tick, DateTimeOffset now) =>
        new(tick, instance.NextClaim, Options.InstanceName, now, Attempt: 1, Takeovers: 0, Options.TakeoverDelay);

    protected static JobStep.Write Claim(JobState state, JobControl control, RunningTick entry, IReadOnlyList<JobResult> skipped) =>
        new(state.With(entry), control.WithoutWait(entry.Tick), skipped, entry);

    /// <summary>Removes an operator's request that cannot run, with a result that says why.</summary>
    protected static JobStep.Write Drop(JobSnapshot snapshot, RunRequest request, DateTimeOffset now, string reason)
    {
        var control = snapshot.Control;
        return new JobStep.Write(
            snapshot.State!,
            control with { LastRun = control.LastRun + 1, Requests = [.. control.Requests.Where(other => other != request)] },
            [Skipped(request.First, request.Last, now, reason) with { Run = control.LastRun + 1 }]);
    }

    internal static DateTimeOffset? Earliest(DateTimeOffset? one, DateTimeOffset? other) =>
        one is null || other < one ? other : one;
}
