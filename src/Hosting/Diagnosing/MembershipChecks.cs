using Coordination.Hosting.Monitoring;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds silos that have vanished.</summary>
internal sealed class MembershipChecks(ClusterView cluster, TimeProvider time, ModeHealth mode, VanishedSilos? vanished = null)
    : IChecks
{
    public List<VanishedSilo> Vanished => [.. (vanished?.All ?? []).Where(silo => mode.IsExpected(silo.Number))];

    public IEnumerable<Finding> Find(string address) => Vanished.Select(silo => Finding.Warning(
        Causes.VanishedSilo, $"Silo {silo.Number} at {silo.Address} has vanished without leaving.",
        $"Its last heartbeat was {Duration(time.GetElapsedTime(silo.LastHeartbeat))} ago, and it was declared dead. "
        + $"{cluster.Present.Count} of {silo.ClusterSize} silos remain.",
        $"Check its process, its machine and its network. {mode.HowToStart(silo.Number)}"));
}
