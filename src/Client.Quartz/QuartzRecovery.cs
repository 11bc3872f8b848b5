namespace Coordination.Client;

/// <summary>Which jobs start again in another instance after their owner was lost or has interrupted them at its
/// shutdown.</summary>
public enum QuartzRecovery
{
    /// <summary>All jobs.</summary>
    Always,

    /// <summary>Only those with <c>RequestRecovery</c>, as in a cluster of Quartz.NET. The others are recorded as
    /// abandoned.</summary>
    IfRequested,
}
