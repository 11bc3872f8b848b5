namespace Coordination.Client.Recipes;

/// <summary>Reads a direct dependency of a waiting job, and keeps it until it changes.</summary>
internal sealed class WatchedDependency(ICoordinationClient client, string path, ChangeSignal wake)
{
    private readonly ChangeSignal _signal = new(wake);
    private OtherJob? _last;
    private bool _isWatched;

    /// <summary>The last snapshot; null if an event has arrived since.</summary>
    internal OtherJob? Kept => _signal.Changed.IsCompleted ? null : _last;

    internal async Task<OtherJob> ReadAsync(CancellationToken cancellationToken)
    {
        bool hasExisted = _last is not null;
        _last = null;
        _signal.Reset();
        try
        {
            SchedulingRules.CheckPath(path);
            _isWatched = true;
            if (await ReadSnapshotAsync(hasExisted, cancellationToken).ConfigureAwait(false) is not { State: not null } snapshot)
                return new OtherJob(null, $"the job {path}, which does not exist");
            _last = new OtherJob(snapshot);
            return _last;
        }
        catch (Exception exception) when (exception is InvalidDataException or AccessDeniedException or ArgumentException)
        {
            return new OtherJob(null, $"{path}, which {(exception is AccessDeniedException ? "its ACL hides" : "is not a job")}");
        }
    }

    internal void Release()
    {
        if (_isWatched)
            client.Forget(path, _signal.Notify);
        _isWatched = false;
        _last = null;
    }

    /// <returns>Null if the job does not exist. The watcher is then notified of its creation.</returns>
    private async Task<JobSnapshot?> ReadSnapshotAsync(bool hasExisted, CancellationToken cancellationToken)
    {
        if (!hasExisted && await client.ExistsAsync(path, _signal.Notify, cancellationToken).ConfigureAwait(false) is null)
            return null;
        for (int failures = 0; failures < Retry.MaxContradictions; failures++)
        {
            await Retry.DelayAsync(client, failures, cancellationToken).ConfigureAwait(false);
            if (await new JobZnodes(client, path).ReadAsync(_signal.Notify, cancellationToken).ConfigureAwait(false) is { } job)
                return job;
        }
        throw new CoordinationException(Protocol.ErrorCode.BadVersion, "getChildren", path);
    }
}
