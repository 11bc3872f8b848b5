using Coordination.Simulation.Tests.Clusters.Checking;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>The outcome of a run.</summary>
/// <param name="Failure">The violated guarantee; null for none.</param>
/// <param name="Trace">The log of the run.</param>
/// <param name="Counts">How often each guarantee was checked.</param>
/// <param name="Length">The virtual duration.</param>
/// <param name="Steps">The number of executed steps.</param>
internal sealed record SimulationOutcome(
    SimulationFailure? Failure, IReadOnlyList<string> Trace, CheckCounts Counts, TimeSpan Length, long Steps);
