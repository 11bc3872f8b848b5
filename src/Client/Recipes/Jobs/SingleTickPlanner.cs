namespace Coordination.Client.Recipes;

/// <summary>Plans for a caller that can run only one tick.</summary>
internal sealed class SingleTickPlanner(JobInstance instance, TickRequest request) : JobPlanner(instance)
{
    // A caller that waits for a lost tick takes it over at once. If none has after this time, there is none.
    private static readonly TimeSpan _takeoverTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _maxZoneDifference = TimeSpan.FromHours(26);

    /// <summary>The time until the lost ticks before the requested one can be abandoned; null if none was seen.</summary>
    internal TimeSpan? AbandonDelay => Instance.LostSince.Keys.Where(IsEarlier).Max(entry => (TimeSpan?)RemainingDelay(entry));

    private bool HasRun => Instance.HasRun;

    internal override JobStep Plan(JobSnapshot snapshot, JobDependencies dependencies, DateTimeOffset now)
    {
        var control = snapshot.Control;
        if (snapshot.State is not { } state)
        {
            var cursor = request.OtherPhases?.After ?? request.Since - JobSchedule.Precision;
            TickGap[] gaps = request.FillsGapsSince is null ? [] : [new(DateTimeOffset.MinValue, cursor + JobSchedule.Precision)];
            return new JobStep.Write(WithOwnSchedule(JobState.StartingAfter(cursor)), control with { Gaps = gaps }, []);
        }
        if (control.Requests is [var first, ..])
            return Drop(snapshot, first, now, "another scheduler starts the runs of this job");
        bool isRunning = state.Running.Any(request.Is);
        var candidate = isRunning || Instance.HasClaimed ? null : Start(state, control, now);
        if (candidate is not null && PlanYielding(state, now) is { } yielding)
            return yielding;
        if (candidate is not null && control.WaitOf(request.Tick) is { IsCancelled: true })
            return request.IsExtra ? new JobStep.Done() : candidate.Skip(state, JobControl.CancelledMessage);
        if (!HasRun && !isRunning && candidate is null)
            return new JobStep.Done();
        var step = PlanTakeovers(snapshot, state.Running.Where(entry => IsEarlier(entry) || (!HasRun && request.Is(entry))), now);
        if (step is not JobStep.Choose choice)
            return step;
        if (HasRun)
            return choice.Until is null ? new JobStep.Done() : choice;
        return candidate is null || !HasRoom(state) ? choice : new JobStep.Choose(
            [candidate], Earliest(choice.Until, Schedule.Next(request.Tick) is var next && next > now ? next : null));
    }

    protected override string? ReasonToAbandon(RunningTick entry) =>
        IsEarlier(entry) ? "its owner was lost, and no instance was waiting to take over"
        : request.MayTakeOver ? null
        : "its owner was lost, and the job does not request recovery";

    protected override TimeSpan DelayOf(RunningTick entry) =>
        base.DelayOf(entry) + (IsEarlier(entry) ? _takeoverTime : TimeSpan.Zero);

    // Instances in two time zones would each run their own firing. So the stored zone has priority for as long as its instances
    // fire: this firing is a repetition of their nearest one, and runs only if they miss it.
    private JobStep? PlanYielding(JobState state, DateTimeOffset now)
    {
        if (request.HasOtherZone?.Invoke(state.Schedule) != true)
            return null;
        if (state.Next is not { } next)
            return request.Tick - state.Cursor <= _maxZoneDifference ? new JobStep.Done() : null;
        if (request.Tick - state.Cursor < next - request.Tick)
            return new JobStep.Done();
        var wait = Options.MissedAfter < DistributedJobOptions.MaxDelay ? Options.MissedAfter : DistributedJobOptions.MaxDelay;
        return now - next < wait ? new JobStep.Choose([], next + wait) : null;
    }

    private bool IsEarlier(RunningTick entry) => entry.Tick < request.Since;

    private bool IsOtherPhase(DateTimeOffset claimed) =>
        request.OtherPhases is { } other && other.After < claimed && claimed < other.Before;

    /// <returns>Null if the tick must not start.</returns>
    private Candidate? Start(JobState state, JobControl control, DateTimeOffset now)
    {
        var (tick, entry) = (request.Tick, NewAttempt(request.Tick, now));
        if (request.IsExtra)
            return new Candidate(Claim(state, control.WithRequestedRun(tick), entry, []));
        if (control.IsPaused || IsOtherPhase(state.Cursor))
            return null;
        if (state.Cursor < request.Since)
        {
            var advanced = WithOwnSchedule(state).AdvancedTo(tick) with { Next = request.NextFiring };
            control = WithGaps(state, control, null, new TickGap(state.Cursor, request.Since));
            return new Candidate(Claim(advanced, control, entry, PassedOver(state, now)), MaySkip(state, tick, now));
        }
        if (request.FillsGapsSince is null
            || control.Gaps.FirstOrDefault(gap => gap.After < request.Since && tick < gap.Before) is not { } open
            || IsOtherPhase(open.After))
        {
            return null;
        }
        control = WithGaps(state, control, open, open with { Before = request.Since }, open with { After = tick });
        return new Candidate(Claim(state, control.WithRequestedRun(tick), entry, []), MaySkip(state, tick, now));
    }

    // A gap that looks empty stays if it can have ticks of the previous schedule, or of a trigger that has started earlier.
    private JobControl WithGaps(JobState state, JobControl control, TickGap? replaced, params TickGap[] added)
    {
        if (request.FillsGapsSince is not { } known)
            return control;
        var open = added.Where(gap => gap.Before - gap.After > JobSchedule.Precision
            && (gap.After < known || state.Schedule != Schedule.ToString() || Schedule.Next(gap.After) < gap.Before));
        var gaps = control.Gaps.Where(gap => gap != replaced).Concat(open).OrderBy(static gap => gap.After);
        return control with { Gaps = [.. gaps.TakeLast(JobControl.MaxEntries)] };
    }

    // The cursor moves past these ticks, so calls that still wait for them will not run them, unless they fill gaps.
    private JobResult[] PassedOver(JobState state, DateTimeOffset now) =>
        state.Schedule == Schedule.ToString() && Schedule.Next(state.Cursor) is { } first && first < request.Since
            ? [Skipped(first, Schedule.Latest(first, request.Since - JobSchedule.Precision), now, "a later tick started first")]
            : [];
}
