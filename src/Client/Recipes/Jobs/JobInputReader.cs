namespace Coordination.Client.Recipes;

/// <summary>Reads and watches the other jobs and the slots that the <see cref="JobEvaluator"/> asks for.</summary>
internal sealed class JobInputReader
{
    private readonly DistributedJob _job;
    private readonly ChangeSignal _signal;
    private readonly JobSlots? _slots;
    private readonly HashSet<string> _watched = [];
    private readonly Dictionary<string, WatchedDependency> _dependencies;

    internal JobInputReader(DistributedJob job, ChangeSignal signal)
    {
        _job = job;
        _signal = signal;
        _dependencies = job.DependencyPaths.ToDictionary(static one => one, one => new WatchedDependency(job.Client, one, signal));
        _slots = job.SlotsPath is { } path ? new JobSlots(job, path, signal.Notify, Watch) : null;
    }

    /// <returns>The first step that is not a read.</returns>
    internal async Task<JobStep> EvaluateAsync(
        JobInstance instance, JobSnapshot snapshot, DateTimeOffset now, bool mayUseKept, CancellationToken cancellationToken)
    {
        var inputs = new JobInputs(_job.Path, snapshot);
        List<string> reused = [];
        while (true)
        {
            switch (JobEvaluator.Evaluate(inputs, instance, now).Step)
            {
                case JobStep.ReadJobs read:
                    foreach (string path in read.Paths)
                    {
                        var kept = mayUseKept ? _dependencies[path].Kept : null;
                        if (kept is not null)
                            reused.Add(path);
                        inputs.Others[path] = kept ?? await _dependencies[path].ReadAsync(cancellationToken).ConfigureAwait(false);
                    }
                    break;
                case JobStep.Write { Claim: not null } or JobStep.Write { Results.Count: > 0 } when reused.Count > 0:
                    // The event of a change may still be on its way. It corrects a wait, but cannot undo a start or a result.
                    reused.ForEach(path => inputs.Others.Remove(path));
                    reused.Clear();
                    inputs.Slots = null;
                    mayUseKept = false;
                    break;
                case JobStep.ReadControls read:
                    foreach (string path in read.Paths)
                        inputs.Controls[path] = await ReadControlAsync(path, cancellationToken).ConfigureAwait(false);
                    break;
                case JobStep.ReadSlots:
                    inputs.Slots = await FindSlotAsync(cancellationToken).ConfigureAwait(false);
                    break;
                case JobStep.ReadWaiters:
                    inputs.HasWaiter = await WaiterNode.AnyAsync(_job.Client, _job.Path, WaiterNode.MaxAge, cancellationToken)
                        .ConfigureAwait(false);
                    break;
                case var step:
                    if (step is JobStep.Choose && inputs.Slots is null)
                        LeaveLines();
                    return step;
            }
        }
    }

    /// <summary>Lets other jobs go first, and removes the watches.</summary>
    internal void Release()
    {
        LeaveLines();
        foreach (string path in _watched)
            _job.Client.Forget(path, _signal.Notify);
        _watched.Clear();
        foreach (var dependency in _dependencies.Values)
            dependency.Release();
    }

    private void LeaveLines()
    {
        _slots?.Leave();
        _job.Limit?.Leave(_signal);
    }

    // A job waits in only one line at a time. Otherwise it would keep a free slot or place from the jobs that can use it.
    private async Task<(FreeSlot? Free, Obstacle? Obstacle)> FindSlotAsync(CancellationToken cancellationToken)
    {
        var limit = _job.Limit;
        if (limit?.MustWait(_signal) == true)
            return (null, RunLimit.Reached);
        var found = _slots is null ? default : await _slots.FindAsync(cancellationToken).ConfigureAwait(false);
        if (found.Obstacle is not null)
            limit?.Leave(_signal);
        else
            limit?.Join(_signal);
        if (limit?.MustWait(_signal) != true)
            return found;
        _slots?.Leave();
        return (null, RunLimit.Reached);
    }

    private Action<WatchEvent> Watch(string path)
    {
        _watched.Add(path);
        return _signal.Notify;
    }

    private async Task<DatedControl> ReadControlAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var znode = await _job.Client.GetDataAsync($"{path}/{JobZnodes.ControlName}", cancellationToken).ConfigureAwait(false);
            return new DatedControl(JobControl.TryParse(znode.Data.Span) ?? JobControl.None, znode.Stat.Ctime);
        }
        catch (Exception exception) when (exception is NoNodeException or AccessDeniedException or ArgumentException)
        {
            // The job that waits for this one reports the problem.
            return new DatedControl(JobControl.None, 0);
        }
    }
}
