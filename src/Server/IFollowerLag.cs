namespace Coordination.Server;

/// <summary>What the metrics need of a silo that follows a ZooKeeper ensemble during a migration.</summary>
internal interface IFollowerLag
{
    /// <summary>How far the silo is behind the ensemble; null after the takeover.</summary>
    TimeSpan? Lag { get; }
}
