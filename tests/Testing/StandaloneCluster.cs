using System.Net;

namespace Coordination.Testing;

/// <summary>One silo with a data folder, for tests that run in every mode. It ignores <see cref="ClusterOptions.Silos"/>.</summary>
public sealed class StandaloneCluster : ITestCluster
{
    private readonly SiloLauncher _launcher;

    private StandaloneCluster(ClusterOptions options) => (Options, _launcher) = (options, new SiloLauncher(options));

    public ClusterMode Mode => ClusterMode.Standalone;

    public ClusterOptions Options { get; }

    public IReadOnlyList<SiloProcess> Silos => _launcher.Silos;

    public IReadOnlyList<IPEndPoint> Gateways => _launcher.Gateways;

    public IReadOnlyList<IPEndPoint> SiloPorts => _launcher.SiloPorts;

    /// <inheritdoc cref="TestCluster.StartAsync"/>
    public static async Task<StandaloneCluster> StartAsync(ClusterOptions? options = null)
    {
        var cluster = new StandaloneCluster(options ?? new ClusterOptions());
        await cluster.StartSilosAsync(1, () => cluster._launcher.Launch([]));
        return cluster;
    }

    public Task<SiloProcess> AddSiloAsync() => throw new NotSupportedException("a data folder has one silo");

    public ValueTask DisposeAsync() => _launcher.DisposeAsync();
}
