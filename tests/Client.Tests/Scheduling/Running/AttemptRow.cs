namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>An attempt in the result database, with times in milliseconds since 1970.</summary>
internal sealed record AttemptRow(
    string Job, long Tick, long Token, string Node, long StartedAt, long? EndedAt, string? Outcome);
