using Coordination.Server.Sessions;
using Coordination.Storage;

namespace Coordination.Server.Cluster;

/// <summary>Finds out that this silo cannot do its work although the log is available. Its heartbeats would then only keep the
/// sessions of dead clients from the silos that can close them.</summary>
/// <remarks>It takes no lock of the replica, which a stuck thread may hold.</remarks>
internal sealed class StallDetector(Replica replica, SessionTracker tracker, ServingPermission permission, SiloLease lease)
{
    private readonly HeartbeatClock _clock = new(replica.Identity, lease);
    private long _lastZxid = replica.LastZxid;
    // When the replica was last seen to have advanced.
    private long _lastCommit = long.MinValue;
    // The last confirmation of the replica, and the time of the heartbeat clock since it was seen.
    private long _confirmed;
    private long _unconfirmedFor;

    public ServiceTime Service { get; } = new(lease.MaxStall);

    /// <summary>Why the silo must send no heartbeat now; null if it may.</summary>
    public string? Cause =>
        IsBehind ? "this silo cannot apply the log, although the database or the leader responds"
        : CannotExpire ? "this silo cannot close its expired sessions, although the log commits other writes"
        : null;

    // If all silos are behind, none sends heartbeats, so none declares another dead. Each resumes when it has caught up.
    private bool IsBehind => permission.LastConfirmed == _confirmed && _unconfirmedFor >= lease.MaxStall.TotalMilliseconds;

    // Such a silo may still serve its clients, so it gives up only if another one can take over.
    private bool CannotExpire => tracker.UnclosedSince is { } since && _lastCommit >= since + lease.MaxStall.TotalMilliseconds
        && _clock.OtherAliveUntil >= permission.Now;

    /// <summary>Receives each reading of the table.</summary>
    /// <param name="requested">When the table was requested.</param>
    public void Observe(IReadOnlyList<SiloRecord> silos, long requested)
    {
        var (now, zxid, confirmed) = (permission.Now, replica.LastZxid, permission.LastConfirmed);
        long elapsed = _clock.Observe(silos, now);
        if (zxid != _lastZxid)
            (_lastZxid, _lastCommit) = (zxid, now);
        (_confirmed, _unconfirmedFor) = (confirmed, confirmed == _confirmed ? _unconfirmedFor + elapsed : 0);
        // Heartbeats alone do not show that a client could be served: a slow database can commit them too late for every lease.
        bool isServed = permission.MayServe(now) || _lastCommit >= now - lease.Length.TotalMilliseconds;
        Service.Add(requested, isServed ? elapsed : 0);
    }
}
