using Coordination.Testing;

namespace Coordination.KazooSuite.Tests;

/// <summary>Three servers, as kazoo's harness starts them.</summary>
public sealed class SuiteEnsemble : SuiteServer
{
    private SiloEnsemble? _ensemble;

    public override string LeftOut => "left-out-of-ensemble.txt";

    protected override async Task<IReadOnlyList<SiloProcess>> StartAsync(TimeSpan tick, IReadOnlyList<string> arguments)
    {
        _ensemble = await SiloEnsemble.StartAsync(new() { TickTime = tick, Lease = 5 * tick, Arguments = _ => arguments });
        return _ensemble.Silos;
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        if (_ensemble is not null)
            await _ensemble.DisposeAsync();
    }
}
