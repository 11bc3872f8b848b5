namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>A run in the result database.</summary>
internal sealed record RunRow(
    string Job, long Tick, string State, long Token, string Node, int Attempts, int Failures, int Done, int Total, int PeakParallel,
    int PeakMegabytes);
