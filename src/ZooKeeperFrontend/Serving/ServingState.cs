using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Storage;

namespace Coordination.ZooKeeperFrontend.Serving;

/// <summary>Determines which clients the silo serves at the moment, and its mode in ZooKeeper's terms.</summary>
internal sealed class ServingState(SessionTracker tracker, ClusterView cluster, FrontendOptions options, Drain drain)
{
    public bool IsDraining => drain.IsActive;

    public ServingMode Mode =>
        tracker.MayServe(tracker.Now) ? ServingMode.ReadWrite
        : !tracker.IsRevoked && options.AcceptsReadOnlySessions ? ServingMode.ReadOnly
        : ServingMode.None;

    /// <summary>ZooKeeper's name for the mode of the server.</summary>
    public string Name =>
        Mode == ServingMode.ReadOnly ? "read-only"
        : !cluster.ReportsMembers ? "standalone"
        : cluster.Role == SiloRole.Observer ? "observer"
        : cluster.IsLeader ? "leader"
        : "follower";
}

/// <summary>Which clients a silo serves.</summary>
internal enum ServingMode
{
    /// <summary>All clients.</summary>
    ReadWrite,

    /// <summary>Only read-only clients, because the silo's state may be out of date.</summary>
    ReadOnly,

    /// <summary>No clients.</summary>
    None,
}
