using System.Globalization;
using System.Net;

namespace Coordination.Testing;

/// <summary>Launches the silos of a cluster with the options that are the same in all modes, and ends them.</summary>
internal sealed class SiloLauncher(ClusterOptions options) : IAsyncDisposable
{
    private readonly List<SiloProcess> _silos = [];
    private readonly List<IPEndPoint> _gateways = [];
    private readonly List<IPEndPoint> _siloPorts = [];

    public IReadOnlyList<SiloProcess> Silos => _silos;

    public IReadOnlyList<IPEndPoint> Gateways => _gateways;

    public IReadOnlyList<IPEndPoint> SiloPorts => _siloPorts;

    public SlowHardware Hardware { get; } = new(options.FlushDelay, options.RoundTrip, options.Networks);

    /// <summary>Starts the next silo without waiting for it.</summary>
    /// <param name="store">The arguments that select the mode.</param>
    /// <param name="folder">The data folder; null for a temporary one, or none.</param>
    public SiloProcess Launch(IReadOnlyList<string> store, string? folder = null)
    {
        int index = _silos.Count;
        var place = options.Place(index);
        var silo = SiloProcess.Launch(new SiloOptions
        {
            Version = options.Version,
            NetworkNamespace = place.NetworkNamespace,
            ClientAddress = place.ClientAddress,
            TickTime = options.UsesDefaults ? null : options.TickTime,
            UsesDefaultPorts = options.UsesDefaults,
            DataDirectory = folder,
            DiscardsData = true,
            TakesTurns = store.Contains("--database") && !options.ForwardsWrites,
            NeedsNewProcess = options.NeedsNewProcesses,
            ReadyWithin = options.ReadyWithin,
            Environment = Hardware.AddTo(options.Environment(index)),
            Arguments = [.. store, .. options.UsesDefaults ? [] : OrleansArguments(place), .. options.Arguments(index)],
        });
        _silos.Add(silo);
        return silo;
    }

    public static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(static silo => silo.DisposeAsync().AsTask()));
        await Hardware.DisposeAsync();
    }

    private string[] OrleansArguments(SiloPlace place)
    {
        var silo = new IPEndPoint(place.SiloAddress, FreePort.Take());
        Hardware.DelayLinksTo(silo);
        _siloPorts.Add(silo);
        _gateways.Add(new IPEndPoint(place.SiloAddress, FreePort.Take()));
        return
        [
            "--cluster", options.Name, "--silo-address", place.SiloAddress.ToString(), "--silo-port", Text(silo.Port),
            "--gateway-port", Text(_gateways[^1].Port), "--silo-lease", Text((int)options.Lease.TotalMilliseconds),
        ];
    }
}
