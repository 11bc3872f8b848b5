namespace Coordination.Simulation.Tests.Clusters.Scheduling;

/// <summary>A step in the queue of the simulator.</summary>
/// <param name="Process">The process that executes it; null for the environment.</param>
/// <param name="Action">The action.</param>
internal readonly record struct ScheduledStep(SimulatedProcess? Process, Action Action);
