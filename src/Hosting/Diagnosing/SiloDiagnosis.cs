using Coordination.Hosting.Options;
using Coordination.Inspection.Diagnosing;
using Coordination.Server.Cluster;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Diagnosing;

/// <summary>What is wrong, as far as this silo knows. The console, the API, the metrics and <c>coordination status</c> all show
/// this.</summary>
internal sealed class SiloDiagnosis(
    IEnumerable<IChecks> checks, SiloOptions options, ClusterView cluster, LogGrainStatus? logGrain = null) : IDiagnosisReport
{
    public List<Finding> Find()
    {
        string address = options.ReportedAddress;
        return [.. checks.SelectMany(each => each.Find(address)).Select(finding => finding with { Server = address })];
    }

    public string ToJson() =>
        new SiloReport(Find(), ListedServers.Of(cluster.Members, cluster.ServerId)) { LogGrain = logGrain?.Read() }.ToJson();
}
