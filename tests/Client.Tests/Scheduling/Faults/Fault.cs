namespace Coordination.Client.Tests.Scheduling.Faults;

/// <summary>A fault of a node.</summary>
/// <param name="Kind">The kind of the fault.</param>
/// <param name="Node">The name of the node.</param>
/// <param name="BeganAt">The beginning, in milliseconds since 1970.</param>
/// <param name="EndedAt">The end, in milliseconds since 1970.</param>
internal sealed record Fault(FaultKind Kind, string Node, long BeganAt, long EndedAt);
