using System.Net;

namespace Coordination.Testing;

/// <summary>Several silo processes that share a PostgreSQL server.</summary>
public sealed class PostgresCluster : ITestCluster
{
    private readonly SiloLauncher _launcher;

    private PostgresCluster(ClusterOptions options, SiloLauncher launcher, PostgresServer database) =>
        (Options, _launcher, Database) = (options, launcher, database);

    public ClusterMode Mode => Options.ForwardsWrites ? ClusterMode.LogGrain : ClusterMode.Postgres;

    public ClusterOptions Options { get; }

    public PostgresServer Database { get; }

    /// <summary>The name of the cluster, and of its schema.</summary>
    public string Name => Options.Name;

    public IReadOnlyList<SiloProcess> Silos => _launcher.Silos;

    public IReadOnlyList<IPEndPoint> Gateways => _launcher.Gateways;

    public IReadOnlyList<IPEndPoint> SiloPorts => _launcher.SiloPorts;

    /// <inheritdoc cref="TestCluster.StartAsync" path="/summary"/>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="database">The database, which the cluster disposes; null for a new one.</param>
    public static async Task<PostgresCluster> StartAsync(ClusterOptions? options = null, PostgresServer? database = null)
    {
        options ??= new ClusterOptions();
        var launcher = new SiloLauncher(options);
        database ??= await (options.Networks is { } networks
            ? PostgresServer.StartForAsync(networks.Range)
            : PostgresServer.StartAsync(launcher.Hardware.AddTo(new Dictionary<string, string>())));
        launcher.Hardware.DelayLinksTo(new IPEndPoint(IPAddress.Loopback, database.Port));
        var cluster = new PostgresCluster(options, launcher, database);
        await cluster.StartSilosAsync(options.Silos, cluster.Launch);
        return cluster;
    }

    public async Task<SiloProcess> AddSiloAsync()
    {
        var silo = Launch();
        await silo.WaitUntilStartedAsync();
        return silo;
    }

    /// <summary>Starts another silo without waiting for it.</summary>
    public SiloProcess Launch()
    {
        string host = Options.Networks?.DatabaseAddressOf(Silos.Count) ?? "127.0.0.1";
        string direct = Database.ConnectionString.Replace("Host=127.0.0.1", $"Host={host}", StringComparison.Ordinal);
        return _launcher.Launch(["--database", Options.ConnectionString(Silos.Count, direct)]);
    }

    public async ValueTask DisposeAsync()
    {
        // Without the database, an orderly stop would wait for it.
        if (!Database.IsRunning)
            await Task.WhenAll(Silos.Select(static silo => silo.KillAsync()));
        await _launcher.DisposeAsync();
        await Database.DisposeAsync();
    }
}
