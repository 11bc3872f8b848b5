namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>A silo whose session timeouts are 1 to 10 seconds.</summary>
public sealed class SessionSilo() : RunningSilo(new SiloOptions { TickTime = TickTime })
{
    public static readonly TimeSpan TickTime = TimeSpan.FromMilliseconds(500);
    public static readonly TimeSpan MinTimeout = 2 * TickTime;
    public static readonly TimeSpan MaxTimeout = 20 * TickTime;
}

/// <summary>Test classes that share the silo. They run one after the other, and use different paths.</summary>
[CollectionDefinition(Name)]
public sealed class SessionSiloCollection : ICollectionFixture<SessionSilo>
{
    public const string Name = "Sessions";
}
