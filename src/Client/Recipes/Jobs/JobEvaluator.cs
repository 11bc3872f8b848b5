namespace Coordination.Client.Recipes;

/// <summary>What follows from the znodes of a job at one time.</summary>
/// <param name="Status">What each open tick waits for, and the problems for which alerts fire.</param>
/// <param name="Step">What the instance does next.</param>
internal readonly record struct JobEvaluation(DistributedJobStatus Status, JobStep Step);

/// <summary>The one function from which dependencies, retries, fills, the status and the alerts of a job follow.</summary>
internal static class JobEvaluator
{
    /// <summary>It is pure: it sends no request, reads no clock, and changes no argument.</summary>
    /// <param name="inputs">The znodes of the job, of its dependencies, and of its slots.</param>
    /// <param name="instance">Null for silos and tools. They have no schedule, and get no write.</param>
    /// <param name="now">The time of the schedule.</param>
    internal static JobEvaluation Evaluate(JobInputs inputs, JobInstance? instance, DateTimeOffset now)
    {
        var step = instance switch
        {
            null => new JobStep.Done(),
            { Ended: { } ended } => ended.Plan(instance.Job, inputs.Job),
            _ => Choose(inputs, instance, now),
        };
        if (step is JobStep.Write write)
            step = write with { FollowsSchedule = instance!.Ended?.FollowsSchedule ?? instance.Request is null };
        return new JobEvaluation(new DistributedJobStatus(inputs.Path, inputs.Job, now), step);
    }

    internal static DistributedJobStatus StatusOf(string path, JobSnapshot job, DateTimeOffset now) =>
        Evaluate(new JobInputs(path, job), instance: null, now).Status;

    // A tick that the planner proposes starts when its dependencies have succeeded and a slot is free. Otherwise its wait is
    // recorded.
    private static JobStep Choose(JobInputs inputs, JobInstance instance, DateTimeOffset now)
    {
        var job = instance.Job;
        var snapshot = inputs.Job;
        if (inputs.HasWaiter != true && DueWaits.AreInDoubt(instance, snapshot, now))
        {
            return inputs.HasWaiter is null
                ? new JobStep.ReadWaiters() : new SchedulePlanner(instance).PlanEndOfWaits(snapshot, now);
        }
        var cycles = new CycleSearch(instance, inputs);
        var dependencies = new JobDependencies(job, inputs, cycles);
        JobPlanner planner = instance.Request is { } only ? new SingleTickPlanner(instance, only) : new SchedulePlanner(instance);
        var step = planner.Plan(snapshot, dependencies, now);
        if (step is not JobStep.Choose choice)
            return step;
        var obstacles = choice.Candidates.Select(one => one.Entry.Attempt > 1 ? null : dependencies.Check(one.Entry.Tick)).ToList();
        if (dependencies.Unread.Count > 0)
            return new JobStep.ReadJobs(dependencies.Unread);
        if (cycles.Unread.Count > 0)
            return new JobStep.ReadControls(cycles.Unread);
        choice = choice with { Until = JobPlanner.Earliest(choice.Until, now + cycles.Delay) };
        if (job.IsLimited && inputs.Slots is null && obstacles.Contains(null))
            return new JobStep.ReadSlots();

        JobStep.Write? start = null;
        var waits = new List<TickWait>();
        foreach (var (candidate, unmet) in choice.Candidates.Zip(obstacles))
        {
            if (unmet is { PrematureJobs: { } jobs } && candidate.IsScheduled)
                return candidate.Skip(snapshot.State!, $"{unmet.Dependency} had not begun") with { PrematureJobs = jobs };
            if (unmet is { IsStuck: true } && candidate.MaySkip)
                return candidate.Skip(snapshot.State!, $"it waited for {unmet.Reason}");
            var tick = candidate.Entry.Tick;
            if ((unmet ?? inputs.Slots?.Obstacle) is { } obstacle)
                waits.Add(WaitFor(instance, snapshot.State!, obstacle, tick));
            else if (start is null)
                start = candidate.Start with { Slot = inputs.Slots?.Free };
            else if (snapshot.Control.WaitOf(tick) is not null)
                waits.Add(WaitFor(instance, snapshot.State!, new Obstacle("another run of this job"), tick));
        }
        waits = [.. waits.DistinctBy(static wait => wait.Tick).Where(wait => wait.Tick != start?.Claim!.Tick)];
        var write = start ?? new JobStep.Write(snapshot.State!, snapshot.Control, []);
        write = write with { Control = Record(instance, write, snapshot.Record, waits), Waits = waits };
        return ReferenceEquals(write.Control, snapshot.Control) ? choice with { Waits = waits } : write;
    }

    private static TickWait WaitFor(JobInstance instance, JobState state, Obstacle obstacle, DateTimeOffset tick) => new(
        tick, obstacle.Reason, obstacle.Dependency, obstacle.IsStuck, state.Due(instance.Job.Schedule).Next(tick),
        IsCancelled: false, HasWaiters: instance.Request is null);

    private static JobControl Record(JobInstance instance, JobStep.Write write, TickRecord record, List<TickWait> waits)
    {
        var control = write.Control;
        foreach (var wait in waits)
        {
            bool isNeeded = control.WaitOf(wait.Tick) is { } stored
                ? stored.IsCancelled || (stored.Reason != wait.Reason && !instance.HasSeen(wait))
                // In a full list, only the scheduled tick displaces another one. Otherwise the writes would never end.
                : control.Waits.Count < JobControl.MaxEntries || wait.Tick == write.State.Next;
            if (isNeeded && control.IsOpen(wait.Tick, write.State, record))
                control = control.With(wait);
        }
        return control;
    }
}
