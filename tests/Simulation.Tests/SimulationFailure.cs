namespace Coordination.Simulation.Tests;

/// <summary>The simulation has found a violation.</summary>
internal sealed class SimulationFailure(string message) : Exception(message);
