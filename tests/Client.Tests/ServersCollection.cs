namespace Coordination.Client.Tests;

/// <summary>The test classes that share the servers. They run one after the other, to limit the load.</summary>
[CollectionDefinition(Name)]
public sealed class ServersCollection : ICollectionFixture<Servers>
{
    public const string Name = "servers";
}
