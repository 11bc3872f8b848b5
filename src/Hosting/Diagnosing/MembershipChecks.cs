using Coordination.Hosting.Ensembles;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds servers that are missing, and leaders that do not last.</summary>
internal sealed class MembershipChecks(
    ClusterView cluster, SampleHistory history, TimeProvider time, VanishedSilos? vanished = null, EnsembleHealth? ensemble = null)
    : IChecks
{
    private const string StartServer = "Start it. If its data folder is lost, run coordination ensemble replace.";

    /// <summary>A server that was removed from its ensemble is no longer expected.</summary>
    public List<VanishedSilo> Vanished =>
        [.. (vanished?.All ?? []).Where(silo => ensemble is null || FindAbsent().Any(member => member.Id == silo.Number))];

    public IEnumerable<Finding> Find(string address)
    {
        var gone = Vanished;
        foreach (var silo in gone)
        {
            yield return Finding.Warning(
                Causes.VanishedSilo, $"Silo {silo.Number} at {silo.Address} has vanished without leaving.",
                $"Its last heartbeat was {Duration(time.GetElapsedTime(silo.LastHeartbeat))} ago, and it was declared dead. "
                + $"{cluster.Present.Count} of {silo.ClusterSize} silos remain.",
                "Check its process, its machine and its network. "
                + (ensemble is null ? "Start it, or another silo." : StartServer));
        }
        if (ensemble is null)
            yield break;
        // The server of an ensemble is still needed when its silo has left.
        foreach (var member in FindAbsent().Where(member => !gone.Exists(silo => silo.Number == member.Id)))
        {
            yield return Finding.Warning(
                Causes.MissingServer, $"Server {member.Id} at {member.PeerAddress} does not serve clients.",
                "It is a member of the ensemble, but its silo is not registered.", StartServer);
        }
        if (Trends.FindFrequentElections(history) is var (count, within))
        {
            yield return Finding.Warning(
                Causes.FrequentElections, "The ensemble elects leaders frequently, and writes wait during each election.",
                $"{address} has seen {count} elections in the last {Duration(within)}.",
                "Check the servers for restarts, pauses, CPU load, slow disks and lost packets, or raise --election-timeout.");
        }
    }

    private IEnumerable<ClusterMember> FindAbsent() =>
        cluster.Members.Where(member => cluster.Silos.All(silo => silo.Number != member.Id));
}
