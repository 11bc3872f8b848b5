using System.Globalization;
using System.Net;
using Coordination.Grains;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Orleans;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>A silo in this process, which is reached by its grain factory and its client port.</summary>
internal sealed class SiloInProcess : IGrainSilo
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("coordination-silo-");
    private readonly string[] _arguments;
    private volatile RunningSilo? _silo;

    private SiloInProcess(int clientPort, string[] arguments)
    {
        ClientEndPoint = new IPEndPoint(IPAddress.Loopback, clientPort);
        _arguments =
        [
            "--client-port", clientPort.ToString(CultureInfo.InvariantCulture), "--http-port", "0", "--data-dir", _folder.FullName,
            .. arguments,
        ];
    }

    public IPEndPoint ClientEndPoint { get; }

    public string Folder => _folder.FullName;

    public string Ending => "the silo is stopped and started";

    /// <exception cref="InvalidOperationException">The silo is not running.</exception>
    public IClusterClient Grains =>
        (_silo ?? throw new InvalidOperationException("the silo does not run")).Orleans.GetRequiredService<IClusterClient>();

    public IServiceProvider Services => (_silo ?? throw new InvalidOperationException("the silo does not run")).Services;

    public static async Task<SiloInProcess> StartAsync(int clientPort, params string[] arguments)
    {
        var silo = new SiloInProcess(clientPort, arguments);
        await silo.StartAgainAsync();
        return silo;
    }

    /// <summary>Starts the silo with its existing data.</summary>
    public async Task StartAgainAsync()
    {
        var setup = new SiloSetup(SiloOptionsReader.Read(OptionSources.Read(_arguments).Configuration));
        _silo = await RunningSilo.StartAsync(setup, SiloMode.Select, CancellationToken.None);
    }

    public IConnectionGrain Connection(Guid id) => Grains.GetGrain<IConnectionGrain>(id);

    /// <summary>Stops the silo gracefully.</summary>
    public async Task EndAsync()
    {
        if (_silo is not { } silo)
            return;
        _silo = null;
        await silo.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync();
        _folder.Delete(recursive: true);
    }
}
