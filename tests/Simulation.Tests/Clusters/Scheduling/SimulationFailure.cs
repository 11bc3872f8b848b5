namespace Coordination.Simulation.Tests.Clusters.Scheduling;

/// <summary>A violated guarantee.</summary>
internal sealed class SimulationFailure(string message) : Exception(message);
