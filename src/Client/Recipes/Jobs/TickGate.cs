namespace Coordination.Client.Recipes;

/// <summary>Lets a tick start when its dependencies have succeeded and a slot is free, and records what it waits for.</summary>
internal sealed class TickGate
{
    private readonly DistributedJob _job;
    private readonly ChangeSignal _signal;
    private readonly JobDependencies _dependencies;
    private readonly JobSlots? _slots;
    private readonly HashSet<string> _watched = [];

    // What this instance has last found for each waiting tick. It records only a change of its own view: instances with different
    // options would otherwise wake and correct each other forever.
    private Dictionary<DateTimeOffset, (string Reason, int Met)> _seen = [];

    internal TickGate(DistributedJob job, ChangeSignal signal)
    {
        (_job, _signal) = (job, signal);
        _dependencies = new JobDependencies(job, Watch);
        _slots = job.SlotsPath is { } path ? new JobSlots(job, path, signal.Notify, Watch) : null;
    }

    /// <returns>The write that starts a candidate, skips it, or records its wait; null if the instance must wait.</returns>
    internal async Task<JobStep.Write?> ChooseAsync(
        JobSnapshot snapshot, IReadOnlyList<Candidate> candidates, CancellationToken cancellationToken)
    {
        var waits = new List<TickWait>();
        foreach (var candidate in candidates)
        {
            var tick = candidate.Entry.Tick;
            var met = snapshot.Control.WaitOf(tick)?.Met.ToList() ?? [];
            var (dependency, obstacle) = candidate.Entry.Attempt > 1
                ? default : await CheckDependenciesAsync(tick, met, cancellationToken).ConfigureAwait(false);
            if (obstacle is { IsStuck: true } && candidate.MaySkip)
                return candidate.Skip(snapshot.State!, $"it waited for {obstacle.Reason}");
            FreeSlot? slot = null;
            if (obstacle is null && _slots is not null)
                (slot, obstacle) = await _slots.FindAsync(cancellationToken).ConfigureAwait(false);
            if (obstacle is null)
                return candidate.Start with { Slot = slot };
            waits.Add(new TickWait(
                tick, obstacle.Reason, dependency, obstacle.IsStuck, met, _job.Schedule.Next(tick), IsCancelled: false));
        }
        if (waits.TrueForAll(static wait => wait.Dependency is not null))
            _slots?.Leave();
        return Record(snapshot, waits);
    }

    /// <summary>Lets other jobs go first, and removes the watches.</summary>
    internal void Release()
    {
        _slots?.Leave();
        foreach (string path in _watched)
            _job.Client.Forget(path, _signal.Notify);
        _watched.Clear();
    }

    private Action<WatchEvent> Watch(string path)
    {
        _watched.Add(path);
        return _signal.Notify;
    }

    private async Task<(string? Dependency, Obstacle? Obstacle)> CheckDependenciesAsync(
        DateTimeOffset tick, List<string> met, CancellationToken cancellationToken)
    {
        (string? Dependency, Obstacle? Obstacle) worst = default;
        foreach (string path in _job.DependencyPaths.Except(met).ToList())
        {
            if (await _dependencies.CheckAsync(path, tick, cancellationToken).ConfigureAwait(false) is not { } obstacle)
                met.Add(path);
            else if (worst.Obstacle is null || (obstacle.IsStuck && !worst.Obstacle.IsStuck))
                worst = (path, obstacle);
        }
        return worst;
    }

    private JobStep.Write? Record(JobSnapshot snapshot, List<TickWait> waits)
    {
        var control = snapshot.Control;
        var seen = new Dictionary<DateTimeOffset, (string Reason, int Met)>();
        foreach (var wait in waits.DistinctBy(static wait => wait.Tick))
        {
            var view = (wait.Reason, wait.Met.Count);
            var stored = control.WaitOf(wait.Tick);
            bool isKnown = _seen.GetValueOrDefault(wait.Tick) == view;
            var changed = control.With(wait).For(snapshot.State!);
            bool isStored = (stored?.Reason, stored?.Met.Count) == view || changed.WaitOf(wait.Tick) is null;
            if (!isStored && (stored is null || !isKnown))
            {
                control = changed;
                continue;
            }
            seen[wait.Tick] = view;
            if (!isKnown)
                _job.Log.TickWaits(wait.IsStuck, _job.Path, wait.Tick, wait.Reason);
        }
        _seen = seen;
        return ReferenceEquals(control, snapshot.Control) ? null : new JobStep.Write(snapshot.State!, control, []);
    }
}
