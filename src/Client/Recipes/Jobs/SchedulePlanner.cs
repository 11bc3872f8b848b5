namespace Coordination.Client.Recipes;

/// <summary>Plans for an instance that follows the schedule, and that runs what operators request.</summary>
/// <remarks>The order is: ticks that start again, a requested run, the due tick, and the next tick of a requested range. So a long
/// range does not stop the schedule, and a job that is always behind does not ignore an operator.</remarks>
internal sealed class SchedulePlanner(DistributedJob job) : JobPlanner(job)
{
    // Only a starting instance changes the schedule. During an upgrade, old and new ones would otherwise take turns forever.
    private bool _hasSeenOwnSchedule;

    protected override JobStep Plan(JobSnapshot snapshot, DateTimeOffset now)
    {
        var control = snapshot.Control;
        if (snapshot.State is not { } state)
            return new JobStep.Write(WithOwnSchedule(JobState.StartingAfter(now)), control, []);
        // Other start and end dates change only the next tick.
        bool isOwn = state.Schedule == Schedule.ToString();
        _hasSeenOwnSchedule |= isOwn && state.Next == Schedule.Next(state.Cursor);
        if (!_hasSeenOwnSchedule)
        {
            // The past ticks of a new schedule were never due, unless the old one had them, too.
            bool isSame = isOwn || Schedule.HasTicksOf(state.Schedule, state.Cursor, now);
            return new JobStep.Write(WithOwnSchedule(isSame ? state : state.AdvancedTo(now)), control, []);
        }
        var step = PlanTakeovers(snapshot, state.Running, now);
        if (step is not JobStep.Choose choice || !HasRoom(state))
            return step;
        JobStep?[] steps =
            [PlanRequest(snapshot, isRange: false, now), PlanDue(state, control, now), PlanRequest(snapshot, isRange: true, now)];
        if (steps.OfType<JobStep.Write>().FirstOrDefault() is { } write)
            return write;
        var choices = steps.OfType<JobStep.Choose>().Prepend(choice).ToList();
        return new JobStep.Choose(
            [.. choices.SelectMany(static one => one.Candidates)], choices.Select(static one => one.Until).Aggregate(Earliest));
    }

    private JobStep? PlanRequest(JobSnapshot snapshot, bool isRange, DateTimeOffset now)
    {
        var (state, control) = (snapshot.State!, snapshot.Control);
        if (control.Requests.FirstOrDefault(request => request.IsRange == isRange) is not { } first)
            return null;
        if ((isRange ? Schedule.Next(first.First - JobSchedule.Precision) : first.First) is not { } tick || tick > first.Last)
            return Drop(snapshot, first, now, "the requested range has no tick");
        if (state.IsRunning(tick))
            return null;
        var rest = isRange && Schedule.Next(tick) is { } next && next <= first.Last ? first with { First = next } : null;
        control = control.WithRequestedRun(tick) with
        {
            Requests = [.. control.Requests.Select(request => request == first ? rest : request).OfType<RunRequest>()],
        };
        return new JobStep.Choose([new Candidate(Claim(state, control, NewAttempt(tick, now), []))], null);
    }

    private JobStep? PlanDue(JobState state, JobControl control, DateTimeOffset now)
    {
        if (Schedule.Next(state.Cursor) is not { } first)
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
        JobResult[] missed = [];
        if (wait is null && now - first > Options.MissedAfter && Options.MissedTicks != MissedTickPolicy.RunAll)
        {
            if (Options.MissedTicks == MissedTickPolicy.Skip)
                return Missed(Schedule.Latest(first, now - Options.MissedAfter));
            tick = Schedule.Latest(first, now);
            if (tick > first)
            {
                // A tick can wait only as the first after the cursor.
                var skip = Missed(Schedule.Latest(first, tick - JobSchedule.Precision));
                if (Options.DependsOn.Count > 0 || Options.Slots is not null)
                    return skip;
                missed = [.. skip.Results];
            }
        }
        var start = Claim(state.AdvancedTo(tick), control, NewAttempt(tick, now), missed);
        return new JobStep.Choose(
            state.IsRunning(tick) ? [] : [new Candidate(start, MaySkip(tick, now))],
            Schedule.Next(tick) is var next && next > now ? next : null);

        JobStep.Write Missed(DateTimeOffset last) => new(state, control, [Skipped(first, last, now, "missed")]);
    }
}
