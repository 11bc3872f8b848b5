namespace Coordination.ZooKeeperFrontend.Tests.Limits;

/// <summary>A silo with the default limits.</summary>
public sealed class LimitSilo() : RunningSilo(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) });

/// <summary>Test classes that share the silo. They run one after the other, and use different paths.</summary>
[CollectionDefinition(Name)]
public sealed class LimitSiloCollection : ICollectionFixture<LimitSilo>
{
    public const string Name = "Limits";
}
