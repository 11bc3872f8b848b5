namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>A write that the result database has rejected.</summary>
internal sealed record RefusalRow(string Job, long Tick, string What, long Token, long NewestToken, string Node);
