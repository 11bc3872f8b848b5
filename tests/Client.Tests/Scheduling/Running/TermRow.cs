namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>The term of a leader, with its beginning in milliseconds since 1970.</summary>
internal sealed record TermRow(long Token, string Node, long BeganAt);
