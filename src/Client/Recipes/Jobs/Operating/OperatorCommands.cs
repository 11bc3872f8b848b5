using static System.FormattableString;

namespace Coordination.Client.Recipes;

/// <summary>What the commands of an operator change in a snapshot. A command that is not possible throws an
/// <see cref="InvalidOperationException"/>. The class sends no requests.</summary>
/// <param name="path">The path of the job.</param>
/// <param name="job">Its znodes.</param>
/// <param name="results">Its kept results, for commands that name a past tick.</param>
internal sealed class OperatorCommands(string path, JobSnapshot job, IReadOnlyList<JobResult> results)
{
    internal string Path => path;

    internal JobSnapshot Job => job;

    internal IReadOnlyList<JobResult> Results => results;

    /// <summary>The ticks of the schedule that run or have a kept result. Skipped ticks can share an entry.</summary>
    internal IEnumerable<(DateTimeOffset FirstTick, DateTimeOffset Tick)> ScheduledTicks =>
        results.Where(static result => result.Run == 0).Select(static result => (result.FirstTick, result.Tick)).Concat(
            State.Running.Where(entry => job.Control.RunOf(entry.Tick).Number == 0).Select(static one => (one.Tick, one.Tick)));

    private JobState State => job.State!;

    private JobControl Control => job.Control.For(State, job.Record);

    private IEnumerable<DateTimeOffset> OpenTicks => State.Running.Select(static entry => entry.Tick)
        .Concat(job.Record.Retries.Select(static retry => retry.Run.Tick)).Concat(Control.Waits.Select(static wait => wait.Tick))
        .Concat(Control.Requests.Select(static request => request.First));

    internal JobChange Pause(bool isPaused)
    {
        var control = Control;
        var ended = control.IsPaused && !isPaused ? DueWaits.Of(State, control) : [];
        return Change(control with { IsPaused = isPaused, Waits = [.. control.Waits.Except(ended)] });
    }

    internal JobChange Request(params IEnumerable<RunRequest> requests) => Change(requests.Aggregate(Control, Add));

    /// <summary>With a schedule, a range without a tick is rejected, which an instance would otherwise drop. So is a range whose
    /// only tick is running or requested.</summary>
    internal RunRequest RangeOf(DateTimeOffset from, DateTimeOffset to, JobSchedule? schedule = null)
    {
        if (from < DateTimeOffset.UnixEpoch)
            throw new InvalidOperationException("the range begins before 1970");
        var first = JobSchedule.Truncate(from);
        var last = JobSchedule.Truncate(to < State.Cursor ? to : State.Cursor);
        if (first > last)
            throw NotReached();
        var range = new RunRequest(first, last, true);
        if (schedule is null)
            return range;
        var ticks = range.OnTicksOf(schedule.Between(State.Dates?.StartAt, State.Dates?.EndAt))
            ?? throw new InvalidOperationException($"{path} has no past tick in that range");
        if (ticks.First == ticks.Last)
            ExpectIdle(ticks.First, rejectsRequested: true);
        return range;
    }

    internal RunRequest RerunOf(DateTimeOffset tick, bool rejectsRequested = false)
    {
        tick = Resolve(tick, results.Select(static result => result.Tick));
        ExpectIdle(tick, rejectsRequested);
        return FindRerun(tick) ?? throw NoResult(Resolve(tick, OpenTicks));
    }

    private void ExpectIdle(DateTimeOffset tick, bool rejectsRequested)
    {
        if (job.HasStarted(tick))
            throw AlreadyStarted(tick);
        if (rejectsRequested && Control.Requests.Any(request => request.Contains(tick)))
            throw new InvalidOperationException(Invariant($"a run of tick {tick:u} of {path} is requested already"));
    }

    internal JobChange Force(DateTimeOffset tick)
    {
        tick = Resolve(tick, OpenTicks.Concat(results.Select(static result => result.Tick)));
        if (job.HasStarted(tick))
            throw AlreadyStarted(tick);
        List<DateTimeOffset> forced = [.. job.Record.Forced.Append(tick).Distinct()];
        if (forced.Count > TickRecord.MaxOpen)
            throw new InvalidOperationException(Invariant($"{path} has {TickRecord.MaxOpen} forced runs that have not started"));
        var record = job.Record with { Forced = forced };
        if (Control.Requests.Any(request => request.First == tick))
            return Change(Control, record);
        if (tick > State.Cursor && Control is { IsPaused: false } && Control.WaitOf(tick) is not null)
            return Change(Control, record);
        var run = FindRerun(tick) ?? RangeOf(tick, tick);
        return Change(Add(Withdraw(Control, tick, tick), run), record);
    }

    internal JobChange Mark(DateTimeOffset tick, DateTimeOffset? until, JobSchedule? schedule, DateTimeOffset now)
    {
        tick = Resolve(tick, OpenTicks.Concat(results.Select(static result => result.Tick)));
        if (tick < DateTimeOffset.UnixEpoch)
            throw new InvalidOperationException("the range begins before 1970");
        if (until is { } limit)
            (tick, until) = PeriodsIn(tick, limit, schedule);
        var state = State;
        var added = new List<JobResult>();
        const string Message = "marked as succeeded by an operator";
        if (state.Next == tick && Control.WaitOf(tick) is { } wait)
        {
            // Each tick up to the cursor needs its own result.
            added.Add(JobPlanner.Skipped(tick, tick, now, Message));
            state = state.AdvancedTo(tick) with { Next = wait.NextTick };
            until = state.Frontier;
        }
        if (tick >= state.Frontier || (tick > state.Cursor && tick > now && job.Record.At(tick)?.State != TickState.Dropped))
            throw NotReached();
        var end = until ?? EndOf(tick) ?? Control.WaitOf(tick)?.NextTick ?? job.Record.At(tick) switch
        {
            { State: TickState.Started } started => started.Until,
            _ => throw new InvalidOperationException(
                Invariant($"{path} has no result for {tick:u}, so give the end of the time to mark, too")),
        };
        if (end > state.Frontier)
            end = state.Frontier;
        if (end <= tick)
            throw new InvalidOperationException("the range ends before it begins");
        if (job.HasStarted(tick) || job.Record.Ranges.Any(one => one.Owner is not null && one.From < end && one.Until > tick))
            throw new InvalidOperationException(Invariant($"{path} has a run without a result in that time; cancel it first"));
        var control = Withdraw(Control, tick, end - JobSchedule.Precision) with { LastRun = Control.LastRun + 1 };
        var mark = JobPlanner.Skipped(tick, tick, now, Message) with
        {
            Outcome = JobOutcome.Succeeded,
            Run = control.LastRun,
            NextTick = end,
        };
        var ranges = new TickRanges(job.Record.Ranges);
        ranges.Set(new TickRange(tick, end, TickState.Succeeded));
        var record = job.Record with { Ranges = ranges.Merge() };
        if (!(state.Last?.Tick >= end))
            state = state with { Last = mark };
        return new JobChange(state, control.For(state, record), record.For(state, control), [.. added, mark]);
    }

    internal JobChange Cancel(DateTimeOffset? tick)
    {
        var control = Control;
        if (tick is { } given)
            tick = Resolve(given, OpenTicks);
        var withdrawn = control.Requests.Where(request => tick is null || request.Contains(tick.Value)).ToList();
        if (withdrawn.Count == 0 && !OpenTicks.Any(Matches))
            throw new InvalidOperationException($"{path} has no run to cancel" + (tick is null ? "" : Invariant($" at {tick:u}")));
        foreach (var entry in State.Running.Where(entry => Matches(entry.Tick)))
            control = control.With(control.RunOf(entry.Tick) with { IsCancelled = true });
        foreach (var wait in control.Waits.Where(wait => Matches(wait.Tick)))
        {
            control = withdrawn.Exists(request => request.Contains(wait.Tick))
                ? control.WithoutWait(wait.Tick) : control.With(wait with { IsCancelled = true });
        }
        var retries = job.Record.Retries
            .Select(retry => Matches(retry.Run.Tick) ? retry with { Run = retry.Run with { IsCancelled = true } } : retry);
        return Change(
            tick is { } only ? Withdraw(control, only, only) : control with { Requests = [] },
            job.Record with { Retries = [.. retries], Forced = [.. job.Record.Forced.Where(forced => !Matches(forced))] });

        bool Matches(DateTimeOffset time) => tick is null || time == tick;
    }

    /// <summary>The end of the time that a tick has covered; null if the kept results do not show it.</summary>
    internal DateTimeOffset? EndOf(DateTimeOffset tick)
    {
        if (!results.Any(result => result.Run == 0 && result.Tick == tick) || job.Record.At(tick) is not { } range)
            return results.LastOrDefault(one => one.Tick == tick && one is { NextTick: not null, IsMark: false })?.NextTick;
        // The range can go beyond a tick that has no result yet: a requested run has covered that tick, and equal states merge.
        return ScheduledTicks.Select(static one => one.FirstTick).Append(State.Frontier).Where(later => later > tick)
            .Append(range.Until).Min();
    }

    // A part of a period would release the dependents of a tick outside the range, or hold those of a tick inside it.
    private (DateTimeOffset From, DateTimeOffset Until) PeriodsIn(DateTimeOffset from, DateTimeOffset until, JobSchedule? schedule)
    {
        if (until <= from)
            throw new InvalidOperationException("the range ends before it begins");
        if (from > State.Frontier)
            throw NotReached();
        var first = TickBounds.AtOrAfter(this, schedule, from);
        return first < until ? (first, TickBounds.AtOrAfter(this, schedule, until))
            : throw new InvalidOperationException($"{path} has no tick in that range");
    }

    private RunRequest? FindRerun(DateTimeOffset tick)
    {
        if (results.Any(result => !result.IsMark && (result.Tick == tick || result.FirstTick == tick)))
            return new RunRequest(tick, tick, false, EndOf(tick));
        // The result may be deleted, or shared by skipped ticks. Only an instance can then decide whether the time is a tick.
        bool mayBeTick = results.LastOrDefault(result => result.Run == 0 && result.FirstTick <= tick) is not { } earlier
            || earlier.Tick > tick;
        return mayBeTick && tick <= State.Cursor && job.Record.At(tick) is { Owner: null }
            ? new RunRequest(tick, tick, true)
            : null;
    }

    // Logs and pages show ticks without their milliseconds, which a requested run has.
    private DateTimeOffset Resolve(DateTimeOffset given, IEnumerable<DateTimeOffset> ticks)
    {
        given = JobSchedule.Truncate(given);
        var near = ticks.Where(tick => given <= tick && tick - given < TimeSpan.FromSeconds(1)).Distinct().ToList();
        return given.Millisecond != 0 || near.Count == 0 || near.Contains(given) ? given
            : near is [var only] ? only
            : throw new InvalidOperationException(Invariant($"{path} has {near.Count} ticks at {given:u}; give the milliseconds"));
    }

    private JobControl Add(JobControl control, RunRequest request) =>
        State.IsRemoved ? throw new InvalidOperationException($"{path} was removed, so no instance runs it; add its entry again")
        : control.Requests.Any(other => other.Repeats(request)) ? control
        : control.Requests.Count < JobControl.MaxEntries ? control with { Requests = [.. control.Requests, request] }
        : throw new InvalidOperationException(
            Invariant($"{path} has {JobControl.MaxEntries} requests that have not started; cancel them, or start an instance"));

    private JobControl Withdraw(JobControl control, DateTimeOffset first, DateTimeOffset last)
    {
        var remaining = control.Requests.SelectMany(request => request.Without(first, last)).Distinct().ToList();
        return remaining.Count <= JobControl.MaxEntries ? control with { Requests = remaining }
            : throw new InvalidOperationException(Invariant($"{path} has too many requests to divide a range; cancel all"));
    }

    private JobChange Change(JobControl control, TickRecord? record = null)
    {
        record ??= job.Record;
        return new JobChange(State, control.For(State, record), record.For(State, control), []);
    }

    private InvalidOperationException NoResult(DateTimeOffset tick)
    {
        if (job.HasStarted(tick))
            return AlreadyStarted(tick);
        string problem = Invariant($"{path} has no result for {tick:u}");
        if (tick >= State.Frontier)
            return new(Invariant($"{problem}, which is in the future or has not started; its next tick is {State.Next:u}"));
        if (results.Where(static result => !result.IsMark).MinBy(result => (result.Tick - tick).Duration()) is { } nearest)
            problem += Invariant($"; the nearest tick with a result is {nearest.Tick:u}");
        return new($"{problem}; fill a range to run ticks without one");
    }

    private InvalidOperationException AlreadyStarted(DateTimeOffset tick) => new(
        Invariant($"tick {tick:u} of {path} still runs or waits for a retry; to start it again now, cancel it and then rerun it"));

    private InvalidOperationException NotReached() => new(
        Invariant($"{path} has reached only {State.Cursor:u}; later ticks start when they are due and the job is not paused"));
}
