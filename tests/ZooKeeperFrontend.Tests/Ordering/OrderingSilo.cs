namespace Coordination.ZooKeeperFrontend.Tests.Ordering;

/// <summary>A silo with a tick long enough that no session expires during a test.</summary>
public sealed class OrderingSilo() : RunningSilo(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) });

/// <summary>Test classes that share the silo. They run one after the other, and use different paths.</summary>
[CollectionDefinition(Name)]
public sealed class OrderingSiloCollection : ICollectionFixture<OrderingSilo>
{
    public const string Name = "Ordering";
}
