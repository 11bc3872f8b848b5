namespace Coordination.Cluster.Tests;

/// <summary>A cluster of each mode for several tests, which must leave all silos running and must use different paths and
/// sessions. It starts when the first test needs it.</summary>
/// <remarks>The ten silos of all modes take up to half a core while idle, so .ci/run gives each process one mode.</remarks>
public sealed class SharedCluster : IAsyncLifetime
{
    private readonly Dictionary<ClusterMode, Task<ITestCluster>> _clusters = [];

    public Task<ITestCluster> OfAsync(ClusterMode mode) => _clusters.TryGetValue(mode, out var cluster)
        ? cluster
        : _clusters[mode] = TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clusters.Values.Where(static start => start.IsCompletedSuccessfully)
        .Select(static start => start.Result.DisposeAsync().AsTask()));
}

/// <summary>Test classes that neither stop nor pause a silo.</summary>
[CollectionDefinition(Name)]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>
{
    public const string Name = "Shared cluster";
}
