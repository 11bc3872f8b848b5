namespace Coordination.Client.Recipes;

/// <summary>What one transaction stores for a job.</summary>
internal sealed record JobChange(JobState State, JobControl Control, TickRecord Record, IReadOnlyList<JobResult> Results);

/// <summary>Derives the next state and record from the decision of an instance. It sends no requests.</summary>
internal sealed class TickRecorder
{
    private readonly DistributedJob _job;
    private readonly JobSnapshot _before;
    private readonly JobStep.Write _write;
    private readonly TickRanges _ranges;

    private TickRecorder(DistributedJob job, JobSnapshot before, JobStep.Write write)
    {
        _job = job;
        _before = before;
        _write = write;
        _ranges = new TickRanges(before.Record.Ranges);
    }

    internal static JobChange Apply(DistributedJob job, JobSnapshot before, JobStep.Write write, DateTimeOffset now) =>
        new TickRecorder(job, before, write).Apply(now);

    private JobChange Apply(DateTimeOffset now)
    {
        var results = _write.Results.Select(Finish).ToList();
        var state = results.Aggregate(_write.State, static (earlier, result) => earlier.With(result));
        // Work that outlasts the removal of its job must not give it a next tick again.
        bool setsNext = _job.TriggerName is null && !(state.IsRemoved && _job.Replaced.IsCancellationRequested);
        // During an upgrade, the stored schedule can be another one. Its next tick stays as long as it is ahead.
        if (setsNext && (state.Schedule == _job.Schedule.ToString() || !(state.Next > state.Cursor)))
            state = state with { Next = state.Due(ScheduleFor(state)).Next(state.Cursor) };
        var control = _write.Control;
        ResultName? claimed = _write.Claim is { } claim ? new(claim.Tick, control.RunOf(claim.Tick).Number) : null;
        var started = _write.Claim is { Attempt: 1 } ? claimed : null;
        if (_write.Reserved is { } reserved)
            _ranges.Set(reserved);
        if (_before.State is { } old && !TryAddScheduled(old, state, started) && old.Next != state.Next && !Resumes(old, now))
            MoveNextTick(old.Frontier, state.Frontier, now);
        if (started is { Run: > 0 } requested)
        {
            var until = _write.Until ?? _job.Schedule.EndOf(requested.Tick);
            if (requested.Tick < state.Frontier && until > state.Frontier)
                until = state.Frontier;
            bool isMissed = _before.Record.At(requested.Tick)?.IsMissed == true;
            _ranges.Set(new TickRange(requested.Tick, until, TickState.Started, requested, IsMissed: isMissed));
        }
        var record = _before.Record;
        var retries = _write.Retries ?? record.Retries;
        bool hasFill = retries.Count > 0 || control.Requests.Any(static request => request.IsRange);
        record = record with
        {
            // An unchanged policy keeps its unknown properties.
            Policy = _job.Policy.Matches(record.Policy) ? record.Policy : _job.Policy,
            FirstTick = _before.FirstTick ?? (_before.IsNew ? started?.Tick : null),
            Ranges = _ranges.Merge(),
            Retries = retries,
            Forced = [.. record.Forced.Where(tick => tick != started?.Tick)],
            IsFillNext = hasFill && (claimed is { } run ? run.Run == 0 : record.IsFillNext),
        };
        return new JobChange(state, control.For(state, record), record.For(state, control), results);
    }

    // The job gets back the next tick that it had before its removal, so the record after that tick stays true.
    private bool Resumes(JobState old, DateTimeOffset now) => old.Dates == _job.Dates && JobRemoval.IsUndoneBy(_job, old, now);

    // A run can end after the dates have changed. Its own dates would hide the next tick, or bring back one that was removed.
    private JobSchedule ScheduleFor(JobState state) => state.Dates is { } dates && state.Schedule == _job.Schedule.ToString()
        ? _job.Unbounded.Between(dates.StartAt, dates.EndAt)
        : _job.Schedule;

    private JobResult Finish(JobResult result)
    {
        if (result.Outcome == JobOutcome.Skipped)
            return result;
        long number = result.Run > 0 ? result.Run : _before.Control.RunOf(result.Tick).Number;
        var next = _job.Schedule.EndOf(result.Tick);
        var end = _ranges.Finish(new ResultName(result.Tick, number), result.Outcome, next);
        return number == 0 ? result : result with { Run = number, NextTick = end ?? next };
    }

    /// <returns>Whether the write skips or starts ticks of the schedule.</returns>
    private bool TryAddScheduled(JobState old, JobState state, ResultName? started)
    {
        var end = state.Frontier > state.Cursor && !state.IsRemoved ? state.Frontier : _job.Schedule.EndOf(state.Cursor);
        var added = _write.Results.Where(result => result is { Outcome: JobOutcome.Skipped, Run: 0 } && result.Tick > old.Cursor)
            .Select(one => new TickRange(
                one.FirstTick, end, TickState.Skipped, null, _write.Replacement, _write.PrematureJobs, IsMissed(one)))
            .ToList();
        if (started is { Run: 0 } run)
            added.Add(new TickRange(run.Tick, end, TickState.Started, run));
        if (added.Count == 0)
            return false;
        // An instance with another schedule continues before or after the tick that was expected.
        _ranges.Clear(added[0].From, old.Frontier);
        _ranges.SetWhereUnknown(_write.RestoresSchedule || _write.PrematureJobs is not null
            ? ScheduleChange.Moved(old.Frontier, added[0].From)
            : new TickRange(old.Frontier, added[0].From, TickState.Dropped));
        foreach (var range in added)
        {
            // A requested run can have covered a part of the skipped time.
            if (range.State == TickState.Skipped)
                _ranges.SetWhereUnknown(range);
            else
                _ranges.Set(range);
        }
        return true;
    }

    // An operator knows about a cancellation, and a new job that waits for its first input has lost nothing.
    private bool IsMissed(JobResult skipped) => _write.FollowsSchedule && !_job.Options.HasMissedTicks
        && skipped.Message != JobControl.CancelledMessage
        && (_write.PrematureJobs is null || _before.State!.LastStarted is not null)
        && _job.Unbounded.IsAtMostHourly(skipped.Tick);

    // The expected tick moves to the nearest tick of a new schedule. If that has passed and nothing has run since, a run is lost.
    private bool MovesIntoPast(DateTimeOffset expected, DateTimeOffset next, DateTimeOffset now)
    {
        var old = _before.State!;
        var lastRun = old.LastStarted;
        if (old.Schedule == _write.State.Schedule || lastRun is null)
            return false;
        var passed = _job.Schedule.Latest(lastRun.Value, now);
        return passed > lastRun && expected - passed <= next - expected;
    }

    // The schedule or its dates have changed.
    private void MoveNextTick(DateTimeOffset old, DateTimeOffset next, DateTimeOffset now)
    {
        _ranges.Clear(next, DateTimeOffset.MaxValue);
        if (next < old)
            return;
        bool isLost = !_write.RestoresSchedule && (old <= now || MovesIntoPast(old, next, now));
        _ranges.SetWhereUnknown(isLost || _before.Record.At(old.AddTicks(-1))?.State == TickState.Dropped
            ? new TickRange(old, next, TickState.Dropped)
            : ScheduleChange.RangeOf(_before, _job.Schedule, old, next));
    }
}
