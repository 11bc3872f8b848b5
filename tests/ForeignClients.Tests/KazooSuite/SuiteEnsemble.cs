namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>Three servers, as kazoo's harness starts them.</summary>
public sealed class SuiteEnsemble : SuiteServer
{
    private EnsembleCluster? _ensemble;

    public override string LeftOut => "left-out-of-ensemble.txt";

    protected override async Task<IReadOnlyList<SiloProcess>> StartAsync(TimeSpan tick, IReadOnlyList<string> arguments)
    {
        _ensemble = await EnsembleCluster.StartAsync(new() { TickTime = tick, Lease = 5 * tick, Arguments = _ => arguments });
        return _ensemble.Silos;
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        if (_ensemble is not null)
            await _ensemble.DisposeAsync();
    }
}
