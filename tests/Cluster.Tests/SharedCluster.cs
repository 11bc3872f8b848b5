namespace Coordination.Cluster.Tests;

/// <summary>Three silos for several tests, which must not stop them and must use different paths and sessions.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    public PostgresCluster Silos { get; private set; } = null!;

    public async Task InitializeAsync() => Silos = await PostgresCluster.StartAsync();

    public Task DisposeAsync() => Silos.DisposeAsync().AsTask();
}

/// <summary>Test classes that neither stop nor pause a silo.</summary>
[CollectionDefinition(Name)]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>
{
    public const string Name = "Shared cluster";
}
