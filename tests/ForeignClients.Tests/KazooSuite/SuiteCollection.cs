namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>kazoo's tests have short, fixed waits, so no other test of this project runs beside them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class SuiteCollection
{
    public const string Name = "kazoo's tests";
}
