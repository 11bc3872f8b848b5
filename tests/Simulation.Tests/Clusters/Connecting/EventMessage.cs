using Coordination.Protocol;

namespace Coordination.Simulation.Tests.Clusters.Connecting;

/// <summary>The event of a watch.</summary>
internal sealed record EventMessage(WatchEventType Type, string Path, long Zxid);
