namespace Coordination.Client.Recipes;

/// <summary>The rules for the stored waits of ticks after the cursor. Such a wait keeps its tick from being missed, so it must end
/// with a pause, and when no instance waits any more. Otherwise a tick could start days after its time.</summary>
internal static class DueWaits
{
    /// <summary>The waits that end with a pause. Until its end, an operator can cancel or mark their ticks.</summary>
    internal static IEnumerable<TickWait> Of(JobState state, JobControl control) =>
        control.Waits.Where(wait => wait.Tick > state.Cursor && !wait.IsCancelled);

    /// <summary>The waits that end if the job has no <see cref="WaiterNode"/>. A forced tick is the request of an operator, who can
    /// give it while no instance runs.</summary>
    internal static IEnumerable<TickWait> NeedingWaiter(JobSnapshot job) =>
        Of(job.State!, job.Control).Where(wait => wait.HasWaiters && !job.Record.Forced.Contains(wait.Tick));

    /// <summary>Whether an instance must look for other waiters, because only their wait keeps a tick from being missed.</summary>
    internal static bool AreInDoubt(JobInstance instance, JobSnapshot job, DateTimeOffset now) =>
        instance is { Request: null, IsWaiter: false, Job.Options.MissedTicks: not MissedTickPolicy.RunAll }
        && job is { State: not null, Control.IsPaused: false }
        && NeedingWaiter(job).Any(wait => now - wait.Tick > instance.Job.Options.MissedAfter);

    /// <summary>Whether an instance that follows the schedule is a waiter after a step.</summary>
    internal static bool ContinueAfter(JobStep step, JobSnapshot job)
    {
        var (state, control) = step is JobStep.Write write ? (write.State, write.Control) : (job.State!, job.Control);
        return !control.IsPaused && Of(state, control).Any();
    }
}
