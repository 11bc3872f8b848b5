using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Reads the job of an instance, and keeps the snapshot until the job changes.</summary>
/// <remarks>On silos, one persistent watch serves all reads, so that each read is a single request. Apache ZooKeeper up to 3.8
/// replaces such a watch when the session sets another one on the path, so each read sets its own watches there.</remarks>
internal sealed class JobWatch(DistributedJob job, ChangeSignal wake) : IDisposable
{
    private readonly Lock _gate = new();
    private IAsyncDisposable? _persistent;
    private JobSnapshot? _kept;

    // The highest zxids of the events since the last read began.
    private long _stateZxid;
    private long _childrenZxid;

    private bool HasChanged => _stateZxid > _kept?.Znode.Stat.Mzxid;

    private bool HaveChildrenChanged => _childrenZxid > _kept?.Znode.Stat.Mzxid;

    /// <summary>Returns the job. An outdated snapshot is harmless, because each write checks its version.</summary>
    /// <returns>Null if the job must be read again.</returns>
    internal async Task<JobSnapshot?> ReadAsync(ClientSession session, CancellationToken cancellationToken)
    {
        if (_persistent is null && JobZnodes.CanReadAtOnce(session))
        {
            var watching = job.Client.WatchAsync(job.Path, AddWatchMode.Persistent, Notify, CancellationToken.None).AsTask();
            _persistent = await EphemeralNode.WaitOrReleaseAsync(
                watching, static watch => watch.DisposeAsync().AsTask(), cancellationToken).ConfigureAwait(false);
        }
        lock (_gate)
        {
            if (_kept is not null && !HasChanged && !HaveChildrenChanged)
                return _kept;
            _kept = null;
            (_stateZxid, _childrenZxid) = (0, 0);
        }
        var snapshot = await job.Store.ReadAsync(_persistent is null ? Notify : null, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            _kept = snapshot;
            WakeIfOutdated();
        }
        return snapshot;
    }

    /// <summary>Makes the next call read the job.</summary>
    internal void Drop()
    {
        lock (_gate)
            _kept = null;
    }

    public void Dispose()
    {
        job.Client.Forget(job.Path, Notify);
        if (_persistent is not null)
            EphemeralNode.Abandon(_persistent.DisposeAsync().AsTask());
    }

    private void Notify(WatchEvent watchEvent)
    {
        // A one-shot watch is used up by its event, so even an event that the snapshot reflects needs another read.
        long zxid = _persistent is null || watchEvent.Zxid < 0 ? long.MaxValue : watchEvent.Zxid;
        lock (_gate)
        {
            if (watchEvent.Type == WatchEventType.NodeChildrenChanged && _persistent is not null)
                _childrenZxid = Math.Max(_childrenZxid, zxid);
            else
                _stateZxid = Math.Max(_stateZxid, zxid);
            WakeIfOutdated();
        }
    }

    private void WakeIfOutdated()
    {
        if (HasChanged || (HaveChildrenChanged && _kept!.DependsOnChildren))
            wake.Notify(default);
    }
}
