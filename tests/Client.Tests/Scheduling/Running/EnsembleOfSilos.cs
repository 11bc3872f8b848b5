namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>Three silos without a database.</summary>
internal sealed class EnsembleOfSilos(EnsembleCluster ensemble) : ICoordinationService
{
    public string ConnectionString => string.Join(',', ensemble.EndPoints);

    public IReadOnlyDictionary<string, string> OrleansSettings => new Dictionary<string, string>
    {
        ["Gateways"] = string.Join(',', ensemble.Gateways),
        ["Cluster"] = new ClusterOptions().Name,
    };

    public static async Task<ICoordinationService> StartAsync() => new EnsembleOfSilos(
        await EnsembleCluster.StartAsync(
            new ClusterOptions { TickTime = SchedulerCluster.TickTime, Lease = TimeSpan.FromSeconds(5) }));

    // Each call kills the leader.
    public async Task KillAsync()
    {
        var silo = ensemble.Silos[await ensemble.FindLeaderAsync()];
        await silo.KillAsync();
        await silo.StartAgainAsync();
    }

    public ValueTask DisposeAsync() => ensemble.DisposeAsync();
}
