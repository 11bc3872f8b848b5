namespace Coordination.Client.Recipes;

/// <summary>Plans for an instance that follows the schedule, and that runs what operators request.</summary>
/// <remarks>Ticks that start again go first, then single requested runs. The due tick takes turns with the fills and the retries of
/// requested runs. So a long range does not stop the schedule, and a job that is always behind still serves an operator.</remarks>
internal sealed class SchedulePlanner(JobInstance instance) : JobPlanner(instance)
{
    // A fill leaves room in both lists for the further commands of an operator.
    private const int MaxRetriesOfFills = 20;
    private const int MaxRequestsOfFills = 80;

    internal override JobStep Plan(JobSnapshot snapshot, JobDependencies dependencies, DateTimeOffset now)
    {
        var control = snapshot.Control;
        if (snapshot.State is not { } state)
            return new JobStep.Write(WithOwnSchedule(JobState.StartingAfter(now)), control, []);
        var upkeep = PlanStart(snapshot, now) ?? ScheduleChange.PlanReservation(snapshot, Schedule) ?? PlanUpkeep(snapshot, now);
        if (upkeep is not null)
            return upkeep;
        var withdrawal = ScheduleChange.PlanWithdrawal(snapshot, Job);
        if (withdrawal?.Due <= now)
            return withdrawal.Value.Write;
        var step = PlanTakeovers(snapshot, state.Running, now);
        if (step is not JobStep.Choose takeovers || !HasRoom(state))
            return step;
        step = PlanDue(state, control, now) ?? new JobStep.Choose([], null);
        if (step is not JobStep.Choose due)
            return step;
        var singles = control.Requests.Where(request => !request.IsRange && !snapshot.HasStarted(request.First))
            .Select(request => Start(snapshot, request, request.First, now));
        var retries = snapshot.Record.Retries.Where(retry => !state.IsRunning(retry.Run.Tick))
            .ToLookup(retry => retry.Run.RetryAt > now);
        var ranges = control.Requests.Where(static request => request.IsRange);
        var fills = retries[false].Select(retry => Restart(snapshot, retry, now))
            .Concat(ranges.SelectMany(range => PlanRange(snapshot, range, dependencies, now)));
        var rest = snapshot.Record.IsFillNext ? fills.Concat(due.Candidates) : due.Candidates.Concat(fills);
        return new JobStep.Choose(
            [.. takeovers.Candidates, .. singles, .. rest],
            retries[true].Select(static retry => retry.Run.RetryAt).Concat([takeovers.Until, due.Until, withdrawal?.Due]).Min());
    }

    /// <summary>Removes the waits that no instance has continued, so that their ticks can be missed.</summary>
    internal JobStep.Write PlanEndOfWaits(JobSnapshot snapshot, DateTimeOffset now)
    {
        var control = snapshot.Control with { Waits = [.. snapshot.Control.Waits.Except(DueWaits.NeedingWaiter(snapshot))] };
        // The first write of an instance must store its schedule.
        return PlanStart(snapshot with { StoredControl = control }, now) ?? new JobStep.Write(snapshot.State!, control, []);
    }

    private JobStep.Write? PlanStart(JobSnapshot snapshot, DateTimeOffset now)
    {
        if (Instance.HasStarted)
            return null;
        var (state, control) = (snapshot.State!, snapshot.Control);
        bool isOwn = state.Schedule == Schedule.ToString();
        bool isUnchanged = isOwn && state.Dates == Job.Dates;
        var next = state.Due(Schedule).Next(state.Cursor);
        if (isUnchanged && state.Next == next && Job.Policy.Matches(snapshot.Record.Policy))
            return null;
        // The past ticks of a new schedule were never due, unless the old one had them, too, or this is a rollback.
        bool isRollback = next is { } first && snapshot.Record.At(first)?.ForeignTick == first;
        bool hasSameTicks = isOwn || JobRemoval.IsUndoneBy(Job, state, now)
            || Schedule.HasTicksOf(state.Schedule, state.Cursor, now);
        // A stored state can lack the dates, but its next tick shows that no earlier one was due.
        var oldDates = state.Dates ?? new JobDates(StartAt: hasSameTicks ? state.Frontier : null);
        if (!hasSameTicks && !isRollback)
            state = state.AdvancedTo(now);
        else if (oldDates != Job.Dates)
            state = oldDates.ExcludeOutside(state, Schedule, now);
        control = control with
        {
            Requests = [.. control.Requests.Select(one => one.IsRange && !isUnchanged ? one with { Until = null } : one)],
            Waits = [.. control.Waits.Select(wait => wait with { NextTick = state.Due(Schedule).Next(wait.Tick) })],
        };
        return new JobStep.Write(WithOwnSchedule(state), control, []);
    }

    // These writes start nothing, so they need no room.
    private JobStep.Write? PlanUpkeep(JobSnapshot snapshot, DateTimeOffset now)
    {
        var (state, control, retries) = (snapshot.State!, snapshot.Control, snapshot.Record.Retries);
        if (retries.FirstOrDefault(retry => retry.Run.IsCancelled && !state.IsRunning(retry.Run.Tick)) is { } cancelled)
        {
            var result = cancelled.ToEntry().ToResult(JobOutcome.Failed, now, cancelled.Run.DescribeCancellation());
            return new JobStep.Write(state, control, [result with { Run = cancelled.Run.Number, Owner = null }])
            {
                Retries = [.. retries.Except([cancelled])],
            };
        }
        if (control.Requests.FirstOrDefault(request => request.IsRange && !(FirstTickOf(request) <= request.Last)) is { } empty)
            return Drop(snapshot, empty, now, "the requested range has no tick");
        if (control.Requests.All(static request => request.Until is not null))
            return null;
        var complete = control.Requests.Select(request => request.OnTicksOf(Schedule)!).Distinct();
        return new JobStep.Write(state, control with { Requests = [.. complete] }, []);
    }

    private DateTimeOffset? FirstTickOf(RunRequest range) => Schedule.Next(range.First - JobSchedule.Precision);

    /// <returns>The first tick that must wait, so that the status shows the reason, and the first one that can start.</returns>
    private IEnumerable<Candidate> PlanRange(
        JobSnapshot snapshot, RunRequest range, JobDependencies dependencies, DateTimeOffset now)
    {
        if (snapshot.Record.Retries.Count >= MaxRetriesOfFills && range.First != range.Last)
            yield break;
        bool hasWait = false;
        for (var next = FirstTickOf(range); next is { } tick && tick <= range.Last;)
        {
            next = Schedule.Next(tick);
            if (!snapshot.HasStarted(tick))
            {
                var obstacle = dependencies.Check(tick);
                if (obstacle is null || !hasWait)
                    yield return Start(snapshot, range, tick, now);
                if (obstacle is null)
                    yield break;
                hasWait = true;
                // A range can have millions of ticks. Of those with the same obstacle, only the last can use a replacement.
                var limit = obstacle.Until > range.Last ? range.Last : obstacle.Until.AddTicks(-1);
                if (next < limit)
                    next = Schedule.Latest(next.Value, limit);
            }
            if (snapshot.Control.Requests.Count >= MaxRequestsOfFills)
                yield break;
        }
    }

    private Candidate Start(JobSnapshot snapshot, RunRequest request, DateTimeOffset tick, DateTimeOffset now)
    {
        var rest = request.Without(tick, tick).Select(part => part.OnTicksOf(Schedule)).OfType<RunRequest>();
        var control = snapshot.Control.Replace(request, rest).WithRequestedRun(tick);
        var claim = Claim(snapshot.State!, control, NewAttempt(tick, now), []);
        return new Candidate(claim with { Until = request.IsRange ? null : request.Until });
    }

    private Candidate Restart(JobSnapshot snapshot, WaitingRetry retry, DateTimeOffset now)
    {
        var attempt = NewAttempt(retry.Run.Tick, now) with { Attempt = retry.Attempt + 1, Takeovers = retry.Takeovers };
        var claim = Claim(snapshot.State!, snapshot.Control.With(retry.Run with { RetryAt = null }), attempt, []);
        return new Candidate(claim with { Retries = [.. snapshot.Record.Retries.Except([retry])] });
    }

    private JobStep? PlanDue(JobState state, JobControl control, DateTimeOffset now)
    {
        var due = state.Due(Schedule);
        if (due.Next(state.Cursor) is not { } first)
            return null;
        var wait = control.WaitOf(first);
        if (wait is { IsCancelled: true })
            return new JobStep.Write(state, control, [Skipped(first, first, now, JobControl.CancelledMessage)]);
        if (control.IsPaused)
            return null;
        // If another clock is ahead of this one, so is the cursor. Reading at each own tick reports that.
        if (first > now)
            return new JobStep.Choose([], Earliest(first, Schedule.Next(now)));
        var tick = first;
        JobStep.Write? missed = null;
        if (wait is null && now - first > Options.MissedAfter && Options.MissedTicks != MissedTickPolicy.RunAll)
        {
            if (Options.MissedTicks == MissedTickPolicy.Skip)
                return Missed(due.Latest(first, now - Options.MissedAfter));
            tick = due.Latest(first, now);
            if (tick > first)
            {
                missed = Missed(due.Latest(first, tick - JobSchedule.Precision)) with
                {
                    Replacement = new Replacement(tick, Job.Unbounded.EndOf(tick)),
                };
                // A tick can wait only as the first after the cursor.
                if (Options.DependsOn.Count > 0 || Job.IsLimited || state.IsRunning(tick))
                    return missed;
            }
        }
        var start = Claim(WithOwnSchedule(state).AdvancedTo(tick), control, NewAttempt(tick, now), missed?.Results ?? []) with
        {
            Replacement = missed?.Replacement,
            RestoresSchedule = true,
        };
        return new JobStep.Choose(
            state.IsRunning(tick) ? [] : [new Candidate(start, MaySkip(state, tick, now))],
            due.Next(tick) is var next && next > now ? next : null);

        JobStep.Write Missed(DateTimeOffset last) => new(state, control, [Skipped(first, last, now, "missed")]);
    }
}
