using Coordination.Protocol;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>A change of a znode that triggers watches.</summary>
internal readonly record struct PathChange(long Zxid, WatchEventType Type);
