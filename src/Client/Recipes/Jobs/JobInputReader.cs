namespace Coordination.Client.Recipes;

/// <summary>Reads and watches the other jobs and the slots that the <see cref="JobEvaluator"/> asks for.</summary>
internal sealed class JobInputReader
{
    private readonly DistributedJob _job;
    private readonly ChangeSignal _signal;
    private readonly JobSlots? _slots;
    private readonly HashSet<string> _watched = [];

    internal JobInputReader(DistributedJob job, ChangeSignal signal)
    {
        _job = job;
        _signal = signal;
        _slots = job.SlotsPath is { } path ? new JobSlots(job, path, signal.Notify, Watch) : null;
    }

    /// <returns>The first step that is not a read.</returns>
    internal async Task<JobStep> EvaluateAsync(
        JobInstance instance, JobSnapshot snapshot, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var inputs = new JobInputs(_job.Path, snapshot);
        while (true)
        {
            switch (JobEvaluator.Evaluate(inputs, instance, now).Step)
            {
                case JobStep.ReadJobs read:
                    foreach (string path in read.Paths)
                        inputs.Others[path] = await ReadOtherAsync(path, cancellationToken).ConfigureAwait(false);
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
    }

    private Action<WatchEvent> Watch(string path)
    {
        _watched.Add(path);
        return _signal.Notify;
    }

    private async Task<OtherJob> ReadOtherAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var other = await ReadAsync(SchedulingRules.CheckPath(path), cancellationToken).ConfigureAwait(false);
            return other?.State is not null ? new OtherJob(other) : new OtherJob(null, $"the job {path}, which does not exist");
        }
        catch (Exception exception) when (exception is InvalidDataException or AccessDeniedException or ArgumentException)
        {
            return new OtherJob(null, $"{path}, which {(exception is AccessDeniedException ? "its ACL hides" : "is not a job")}");
        }
    }

    /// <returns>Null if the job does not exist. The watcher is then notified of its creation.</returns>
    private async Task<JobSnapshot?> ReadAsync(string path, CancellationToken cancellationToken)
    {
        for (int failures = 0; failures < Retry.MaxContradictions; failures++)
        {
            await Retry.DelayAsync(_job.Client, failures, cancellationToken).ConfigureAwait(false);
            if (await _job.Client.ExistsAsync(path, Watch(path), cancellationToken).ConfigureAwait(false) is null)
                return null;
            if (await new JobZnodes(_job.Client, path).ReadAsync(null, cancellationToken).ConfigureAwait(false) is { } snapshot)
                return snapshot;
        }
        throw new CoordinationException(Protocol.ErrorCode.BadVersion, "getChildren", path);
    }
}
