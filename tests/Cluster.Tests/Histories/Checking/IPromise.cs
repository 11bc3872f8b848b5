using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>A guarantee to clients that a run's history can violate.</summary>
internal interface IPromise
{
    /// <summary>Returns a description of each violation.</summary>
    IEnumerable<string> FindViolations(RunHistory history);
}
