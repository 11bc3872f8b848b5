namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>A silo with short session timeouts.</summary>
public sealed class ExpiringSilo() : RunningSilo(new SiloOptions { TickTime = TickTime })
{
    public static readonly TimeSpan TickTime = TimeSpan.FromMilliseconds(400);
}
