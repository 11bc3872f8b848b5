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
                    inputs.Slots = await _slots!.FindAsync(cancellationToken).ConfigureAwait(false);
                    break;
                case var step:
                    if (step is JobStep.Choose && inputs.Slots is null)
                        _slots?.Leave();
                    return step;
            }
        }
    }

    /// <summary>Lets other jobs go first, and removes the watches.</summary>
    internal void Release()
    {
        _slots?.Leave();
        foreach (string path in _watched)
            _job.Client.Forget(path, _signal.Notify);
        _watched.Clear();
        foreach (var dependency in _dependencies.Values)
            dependency.Release();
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
