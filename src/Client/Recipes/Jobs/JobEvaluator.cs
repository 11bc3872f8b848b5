namespace Coordination.Client.Recipes;

/// <summary>Another job, or the reason why it cannot be read.</summary>
internal sealed record OtherJob(JobSnapshot? Snapshot, string? Problem = null);

/// <summary>The znodes on which a decision rests.</summary>
internal sealed class JobInputs(JobSnapshot job)
{
    internal JobSnapshot Job => job;

    /// <summary>They are read after <see cref="Job"/>, so no claim rests on a success from before a rerun of both.</summary>
    internal Dictionary<string, OtherJob> Others { get; } = [];

    /// <summary>Null until the slots are read.</summary>
    internal (FreeSlot? Free, Obstacle? Obstacle)? Slots { get; set; }
}

/// <summary>Decides from snapshots what an instance does next. A tick that the planner proposes starts when its dependencies have
/// succeeded and a slot is free. Otherwise its wait is recorded. The class sends no requests.</summary>
internal sealed class JobEvaluator(DistributedJob job, JobPlanner planner)
{
    // What this instance has last found for each waiting tick. It records only a change of its own view: instances with different
    // options would otherwise wake and correct each other forever.
    private Dictionary<DateTimeOffset, string> _seen = [];

    internal JobStep Evaluate(JobInputs inputs, DateTimeOffset now)
    {
        var snapshot = inputs.Job;
        var dependencies = new JobDependencies(job, inputs);
        var step = planner.Plan(snapshot, dependencies, now);
        if (step is not JobStep.Choose choice)
            return step;
        var obstacles = choice.Candidates.Select(one => one.Entry.Attempt > 1 ? null : dependencies.Check(one.Entry.Tick)).ToList();
        if (dependencies.Unread.Count > 0)
            return new JobStep.ReadJobs(dependencies.Unread);
        if (job.SlotsPath is not null && inputs.Slots is null && obstacles.Contains(null))
            return new JobStep.ReadSlots();

        JobStep.Write? start = null;
        var waits = new List<TickWait>();
        foreach (var (candidate, unmet) in choice.Candidates.Zip(obstacles))
        {
            if (unmet is { IsStuck: true } && candidate.MaySkip)
                return candidate.Skip(snapshot.State!, $"it waited for {unmet.Reason}");
            var tick = candidate.Entry.Tick;
            if ((unmet ?? inputs.Slots?.Obstacle) is { } obstacle)
                waits.Add(WaitFor(obstacle, tick));
            else if (start is null)
                start = candidate.Start with { Slot = inputs.Slots?.Free };
            else if (snapshot.Control.WaitOf(tick) is not null)
                waits.Add(WaitFor(new Obstacle("another run of this job"), tick));
        }
        waits = [.. waits.DistinctBy(static wait => wait.Tick).Where(wait => wait.Tick != start?.Claim!.Tick)];
        var write = start ?? new JobStep.Write(snapshot.State!, snapshot.Control, []);
        write = write with { Control = Record(write, snapshot.Record, waits), Waits = waits };
        return ReferenceEquals(write.Control, snapshot.Control) ? choice with { Waits = waits } : write;
    }

    /// <summary>Called when a write is committed, and before a wait.</summary>
    internal void Confirm(JobStep step)
    {
        planner.HasStarted = true;
        foreach (var wait in step.Waits.Where(wait => _seen.GetValueOrDefault(wait.Tick) != wait.Reason))
            job.Log.TickWaits(wait.IsStuck, job.Path, wait.Tick, wait.Reason);
        _seen = step.Waits.ToDictionary(static wait => wait.Tick, static wait => wait.Reason);
    }

    private TickWait WaitFor(Obstacle obstacle, DateTimeOffset tick) =>
        new(tick, obstacle.Reason, obstacle.Dependency, obstacle.IsStuck, [], job.Schedule.Next(tick), IsCancelled: false);

    private JobControl Record(JobStep.Write write, TickRecord record, List<TickWait> waits)
    {
        var control = write.Control;
        foreach (var wait in waits)
        {
            bool isNeeded = control.WaitOf(wait.Tick) is { } stored
                ? stored.IsCancelled || (stored.Reason != wait.Reason && _seen.GetValueOrDefault(wait.Tick) != wait.Reason)
                // In a full list, only the scheduled tick displaces another one. Otherwise the writes would never end.
                : control.Waits.Count < JobControl.MaxEntries || wait.Tick == write.State.Next;
            if (isNeeded && control.IsOpen(wait.Tick, write.State, record))
                control = control.With(wait);
        }
        return control;
    }
}
