namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>Three silos on one PostgreSQL.</summary>
internal sealed class ThreeSilos : ICoordinationService
{
    private readonly PostgresCluster _cluster;
    private int _killed;

    private ThreeSilos(PostgresCluster cluster) => _cluster = cluster;

    public string ConnectionString => string.Join(',', _cluster.EndPoints);

    public IReadOnlyDictionary<string, string> OrleansSettings => new Dictionary<string, string>
    {
        ["Database"] = _cluster.Database.ConnectionString,
        ["Cluster"] = _cluster.Name,
    };

    public static async Task<ThreeSilos> StartAsync() =>
        new(await PostgresCluster.StartAsync(
            new ClusterOptions { TickTime = SchedulerCluster.TickTime, Lease = TimeSpan.FromSeconds(5) }));

    // Each call kills the next silo.
    public async Task KillAsync()
    {
        var silo = _cluster.Silos[_killed++ % _cluster.Silos.Count];
        await silo.KillAsync();
        await silo.StartAgainAsync();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
