namespace Coordination.Simulation.Tests.Clusters.Silos;

/// <summary>A silo of the older version has read an entry of a newer format.</summary>
internal sealed class NewerFormatException : Exception;
