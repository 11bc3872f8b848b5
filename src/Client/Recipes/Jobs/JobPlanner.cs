namespace Coordination.Client.Recipes;

/// <summary>What an instance does next for a job.</summary>
internal abstract record JobStep
{
    /// <summary>Commits a state and results. With a claim, the instance then runs that tick.</summary>
    internal sealed record Write(JobState State, IReadOnlyList<JobResult> Results, RunningTick? Claim = null) : JobStep;

    /// <summary>Waits for a change of the running ticks, or until a time if there is one.</summary>
    internal sealed record Wait(DateTimeOffset? Until) : JobStep;

    /// <summary>The requested tick needs no run.</summary>
    internal sealed record Done : JobStep;
}

/// <summary>Decides which tick to claim. It sends no requests.</summary>
/// <param name="schedule">The schedule.</param>
/// <param name="options">The options.</param>
/// <param name="time">The clock.</param>
/// <param name="requested">The only tick that the caller can run; null if it follows the schedule.</param>
internal sealed class JobPlanner(JobSchedule schedule, DistributedJobOptions options, TimeProvider time, DateTimeOffset? requested)
{
    // All running ticks are in one znode.
    private const int MaxRunning = 100;

    // A caller that waits for a lost tick takes it over at once. If none has after this time, there is none.
    private static readonly TimeSpan _requestedTakeoverTime = TimeSpan.FromSeconds(2);

    // When each attempt without an owner was first seen. Servers do not report when a session ended.
    private readonly Dictionary<RunningTick, long> _lostAt = [];

    // Only a starting instance changes the schedule. During an upgrade, old and new ones would otherwise take turns forever.
    private bool _hasSeenOwnSchedule;

    /// <summary>Whether the requested tick has run, so that only the earlier ones that were lost remain.</summary>
    internal bool HasRun { get; set; }

    /// <summary>The time until the lost ticks before the requested one can be abandoned; null if none was seen.</summary>
    internal TimeSpan? AbandonDelay =>
        _lostAt.Keys.Where(entry => entry.Tick < requested).ToList().Max(entry => (TimeSpan?)RemainingDelay(entry));

    internal JobStep Plan(JobSnapshot snapshot)
    {
        var now = time.GetUtcNow();
        if (snapshot.State is not { } state)
            return new JobStep.Write(WithOwnSchedule(JobState.StartingAfter(requested - JobSchedule.Precision ?? now)), []);
        _hasSeenOwnSchedule |= requested is not null || state.Schedule == schedule.ToString();
        // The past ticks of a new schedule were never due, unless the old one had them, too.
        if (!_hasSeenOwnSchedule)
        {
            bool isSame = schedule.HasTicksOf(state.Schedule, state.Cursor, now);
            return new JobStep.Write(WithOwnSchedule(isSame ? state : state.AdvancedTo(now)), []);
        }
        if (!HasRun && requested <= state.Cursor && state.Running.All(entry => entry.Tick != requested))
            return new JobStep.Done();

        foreach (var ended in _lostAt.Keys.Except(state.Running).ToList())
            _lostAt.Remove(ended);
        DateTimeOffset? wake = null;
        var candidates = state.Running.Where(entry => HasRun ? entry.Tick < requested : !(entry.Tick > requested));
        foreach (var entry in candidates.Where(entry => !snapshot.IsClaimed(entry)))
        {
            var remaining = RemainingDelay(entry);
            if (remaining <= TimeSpan.Zero)
                return TakeOver(state, entry, now);
            wake = Earliest(wake, now + remaining);
        }

        if (HasRun)
            return wake is null ? new JobStep.Done() : new JobStep.Wait(wake);
        if (requested <= state.Cursor || state.Running.Count >= (options.Overlap == OverlapPolicy.Allow ? MaxRunning : 1))
            return new JobStep.Wait(wake);
        if (requested is { } tick)
            return Claim(WithOwnSchedule(state), NewAttempt(tick, now), PassedOver(state, tick, now));
        var due = schedule.Next(state.Cursor);
        // If another clock is ahead of this one, so is the cursor. Reading at each own tick notices a reset of the job.
        return due <= now ? ClaimDue(state, due.Value, now) : new JobStep.Wait(Earliest(wake, Earliest(due, schedule.Next(now))));
    }

    internal static JobResult Skipped(DateTimeOffset first, DateTimeOffset last, DateTimeOffset now, string reason) =>
        new() { Tick = last, FirstTick = first, Outcome = JobOutcome.Skipped, Finished = now, Message = reason };

    private JobState WithOwnSchedule(JobState state) => state with { Schedule = schedule.ToString() };

    // The cursor moves past these ticks, so calls that still wait for them will not run them.
    private JobResult[] PassedOver(JobState state, DateTimeOffset tick, DateTimeOffset now) =>
        state.Schedule == schedule.ToString() && schedule.Next(state.Cursor) is { } first && first < tick
            ? [Skipped(first, schedule.Latest(first, tick - JobSchedule.Precision), now, "a later tick started first")]
            : [];

    private JobStep.Write ClaimDue(JobState state, DateTimeOffset first, DateTimeOffset now)
    {
        if (now - first <= options.MissedAfter || options.MissedTicks == MissedTickPolicy.RunAll)
            return Claim(state, NewAttempt(first, now), []);
        if (options.MissedTicks == MissedTickPolicy.Skip)
            return new JobStep.Write(state, [Skipped(first, schedule.Latest(first, now - options.MissedAfter), now, "missed")]);
        var latest = schedule.Latest(first, now);
        return Claim(
            state, NewAttempt(latest, now),
            latest == first ? [] : [Skipped(first, schedule.Latest(first, latest - JobSchedule.Precision), now, "missed")]);
    }

    private JobStep.Write TakeOver(JobState state, RunningTick entry, DateTimeOffset now)
    {
        int takeovers = entry.Takeovers + (entry.Claim is null ? 0 : 1);
        string? reason = entry.Tick < requested ? "its owner was lost, and no instance was waiting to take over"
            : takeovers > options.MaxTakeovers ? "its owner was lost, and the limit of takeovers is reached"
            : null;
        return reason is null
            ? Claim(state, NewAttempt(entry.Tick, now) with { Attempt = entry.Attempt + 1, Takeovers = takeovers }, [])
            : new JobStep.Write(state, [entry.ToResult(JobOutcome.Abandoned, now, reason)]);
    }

    private TimeSpan RemainingDelay(RunningTick entry)
    {
        _lostAt.TryAdd(entry, time.GetTimestamp());
        return (entry.Claim is null ? TimeSpan.Zero : entry.TakeoverDelay)
            + (entry.Tick < requested ? _requestedTakeoverTime : TimeSpan.Zero) - time.GetElapsedTime(_lostAt[entry]);
    }

    private RunningTick NewAttempt(DateTimeOffset tick, DateTimeOffset now) =>
        new(tick, JobStore.NewClaimName(), options.InstanceName, now, Attempt: 1, Takeovers: 0, options.TakeoverDelay);

    private static JobStep.Write Claim(JobState state, RunningTick entry, IReadOnlyList<JobResult> skipped) =>
        new(state.With(entry), skipped, entry);

    private static DateTimeOffset? Earliest(DateTimeOffset? one, DateTimeOffset? other) => one is null || other < one ? other : one;
}
