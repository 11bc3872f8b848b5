namespace Coordination.ZooKeeperFrontend.Tests.Operations;

/// <summary>A silo that removes unused containers and expired znodes after milliseconds.</summary>
public sealed class SweepingSilo() : RunningSilo(new SiloOptions
{
    TickTime = TimeSpan.FromSeconds(2),
    Arguments = ["--container-check-interval", "20"],
});
