namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>A version of a znode.</summary>
/// <param name="Zxid">The zxid that created the version.</param>
/// <param name="Exists">Whether the znode exists.</param>
/// <param name="Version">The version in its Stat.</param>
/// <param name="ChildCount">The number of its children.</param>
/// <param name="Data">The expected response to reads of its data.</param>
/// <param name="Children">The expected response to reads of its children.</param>
internal sealed record PathVersion(
    long Zxid, bool Exists, int Version, int ChildCount, string Data, string Children);
