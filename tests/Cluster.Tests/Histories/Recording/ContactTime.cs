namespace Coordination.Cluster.Tests.Histories.Recording;

/// <summary>The server received a message from the client between these two times, in milliseconds of the run.</summary>
internal readonly record struct ContactTime(double Sent, double Received);
