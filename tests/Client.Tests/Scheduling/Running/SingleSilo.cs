namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>A single silo with its own data folder.</summary>
internal sealed class SingleSilo : ICoordinationService
{
    private readonly SiloProcess _silo;
    private readonly int _gatewayPort;

    private SingleSilo(SiloProcess silo, int gatewayPort)
    {
        _silo = silo;
        _gatewayPort = gatewayPort;
    }

    public string ConnectionString => _silo.HostAndPort;

    public IReadOnlyDictionary<string, string> OrleansSettings =>
        new Dictionary<string, string> { ["Gateways"] = $"127.0.0.1:{_gatewayPort}" };

    public static async Task<SingleSilo> StartAsync()
    {
        int gatewayPort = FreePort.Take();
        return new SingleSilo(
            await SiloProcess.StartAsync(new SiloOptions
            {
                TickTime = SchedulerCluster.TickTime,
                Arguments = ["--gateway-port", $"{gatewayPort}"],
            }),
            gatewayPort);
    }

    public async Task KillAsync()
    {
        await _silo.KillAsync();
        await _silo.StartAgainAsync();
    }

    public ValueTask DisposeAsync() => _silo.DisposeAsync();
}
