namespace Coordination.Client.Recipes;

/// <summary>The rules for ticks that only some instances of a job have, during a deployment or after its rollback.</summary>
/// <remarks>No instance knows which others run, so a tick of another schedule can be claimed until the cursor has passed it. If
/// the previous success covered its time, dependents would start before it. So that time gets a skipped range of its own, which a
/// claim overwrites. Without a claim, dependents use the range's replacement: the next tick if the tick has moved there, or the
/// previous one if it was removed. The latter counts only when the cursor has passed the removed tick.</remarks>
internal static class ScheduleChange
{
    // Allows for a slower clock of the instance that has the tick.
    private static readonly TimeSpan _timeToClaim = TimeSpan.FromMinutes(1);

    internal static TickRange Moved(DateTimeOffset tick, DateTimeOffset next) =>
        new(tick, next, TickState.Skipped, Replacement: new Replacement(next, tick));

    /// <summary>The range from a tick that a schedule lacks up to that schedule's next one.</summary>
    internal static TickRange RangeOf(JobSnapshot job, JobSchedule schedule, DateTimeOffset tick, DateTimeOffset next)
    {
        if (next != DateTimeOffset.MaxValue && !BelongsToLastRun())
            return Moved(tick, next);
        var previous = tick - JobSchedule.Precision;
        while (job.Record.At(previous) is { ForeignTick: not null } earlier)
            previous = earlier.From - JobSchedule.Precision;
        return new TickRange(tick, next, TickState.Skipped, Replacement: new Replacement(previous, tick));

        // The last run is the nearer neighbour, or the schedule leads from it to the next tick.
        bool BelongsToLastRun() => job.State!.LastStarted is { } last
            && (tick - last <= next - tick || (schedule.Next(last - JobSchedule.Precision) == last && schedule.Next(last) == next));
    }

    /// <summary>Ends a period of another schedule at the next tick of this one.</summary>
    /// <returns>Null if no period covers that tick.</returns>
    internal static JobStep.Write? PlanReservation(JobSnapshot job, JobSchedule schedule)
    {
        var state = job.State!;
        var own = state.Due(schedule).EndOf(state.Cursor);
        if (own >= state.Frontier || job.Record.At(own) is not { State: not TickState.Dropped } covering || covering.From == own)
            return null;
        var reserved = RangeOf(job, schedule, own, state.Frontier) with { Until = covering.Until };
        return new JobStep.Write(state, job.Control, []) { Reserved = reserved };
    }

    /// <summary>Passes a tick of another schedule that no instance claims, although nothing prevents that.</summary>
    /// <returns>The write, and when it is due; null if there is no such tick.</returns>
    internal static (JobStep.Write Write, DateTimeOffset Due)? PlanWithdrawal(JobSnapshot job, DistributedJob own)
    {
        var state = job.State!;
        var tick = job.Record.Ranges.FirstOrDefault(range => range.RemovedTick > state.Cursor)?.RemovedTick ?? state.Frontier;
        bool isPrevented = job.Control.IsPaused || state.Running.Count > 0 || job.Control.WaitOf(tick) is { IsCancelled: false };
        if (isPrevented || tick >= state.Due(own.Schedule).EndOf(state.Cursor))
            return null;
        var restored = state.AdvancedTo(tick).WithScheduleOf(own);
        var freeSince = state.Last?.Finished > tick ? state.Last.Finished : tick;
        return (new JobStep.Write(restored, job.Control, []) { RestoresSchedule = true }, freeSince + _timeToClaim);
    }
}
