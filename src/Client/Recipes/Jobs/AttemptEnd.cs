namespace Coordination.Client.Recipes;

/// <summary>The part of <see cref="JobEvaluator"/> that decides between a result and a retry.</summary>
/// <param name="entry">The attempt that has ended.</param>
/// <param name="result">Its result; null if the instance stops, and passes the tick on.</param>
/// <param name="followsSchedule">False for a caller that runs a single tick, and waits for its retries.</param>
internal sealed class AttemptEnd(RunningTick entry, JobResult? result, bool followsSchedule)
{
    // The messages of retries share the size limit of the record with its ranges.
    private const int MaxMessages = 10;
    private const int MaxMessageLength = 100;

    internal bool FollowsSchedule => followsSchedule;

    internal JobStep.Write Plan(DistributedJob job, JobSnapshot snapshot)
    {
        var (state, control, options) = (snapshot.State!, snapshot.Control, job.Options);
        var run = control.RunOf(entry.Tick);
        var released = state.With(entry with { Claim = null });
        if (result is null)
            return new JobStep.Write(released, control, []);
        if (result.Outcome != JobOutcome.Failed || run.IsCancelled || run.Failures >= options.Retries)
            return new JobStep.Write(state, control, [result, .. Overlapped(job, state, run, result.Finished)]);
        var retryAt = result.Finished + SchedulingRules.Backoff(options.RetryDelay, options.MaxRetryDelay, run.Failures + 1);
        run = run with { Failures = run.Failures + 1, RetryAt = retryAt, Message = result.Message };
        var retries = snapshot.Record.Retries;
        // A scheduled tick stays among the running ones, so it counts for the overlap.
        if (run.Number == 0 || !followsSchedule || retries.Count >= TickRecord.MaxOpen)
            return new JobStep.Write(released, control.With(run), []) { RetryAt = retryAt };
        string? message = retries.Count < MaxMessages && run.Message is { } whole ? FailureText.Cut(whole, MaxMessageLength) : null;
        var retry = new WaitingRetry(run with { Message = message }, entry.Started, entry.Attempt, entry.Takeovers);
        return new JobStep.Write(state.Without(entry.Tick), control, []) { Retries = [.. retries, retry], RetryAt = retryAt };
    }

    private static JobResult[] Overlapped(DistributedJob job, JobState state, OpenRun run, DateTimeOffset now) =>
        job.Options.Overlap == OverlapPolicy.Skip && run.Number == 0 && !state.IsRemoved
        && state.Due(job.Schedule).Next(state.Cursor) is { } first && first <= now
            ? [JobPlanner.Skipped(first, state.Due(job.Schedule).Latest(first, now), now, "an earlier tick was running")]
            : [];
}
