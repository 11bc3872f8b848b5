namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>A single silo on SQLite.</summary>
internal sealed class StandaloneFaults(StandaloneCluster cluster) : IFaults
{
    private const int MaxPauseMilliseconds = 2000;

    public ITestCluster Cluster => cluster;

    public static Task<IFaults> StartAsync() => StartAsync(IFaults.Options);

    public static async Task<IFaults> StartAsync(ClusterOptions options) =>
        new StandaloneFaults(await StandaloneCluster.StartAsync(options));

    public async Task InjectAsync(FaultLog faultLog, Random random, CancellationToken stopping)
    {
        var silo = cluster.Silos[0];
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(random.Next(200, 2000), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (random.Next(6) switch
            {
                0 => SiloFaults.TerminateAsync(silo, "silo", faultLog, random),
                1 or 2 => SiloFaults.PauseAsync(
                    silo, "silo", faultLog, TimeSpan.FromMilliseconds(random.Next(100, MaxPauseMilliseconds))),
                _ => SiloFaults.KillAsync(silo, "silo", faultLog, random),
            });
        }
        await silo.WaitUntilReadyAsync();
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
