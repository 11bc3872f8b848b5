using Coordination.Grains;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>What a rolling restart sees of a silo while its Orleans starts, and while it stops.</summary>
[Trait("Length", "long")]
public sealed class RestartingSiloTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly int _clientPort = FreePort.Take(), _httpPort = FreePort.Take();
    private readonly Gate _start = new(), _stop = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Silo_is_ready_for_ZooKeeper_clients_and_says_that_Orleans_is_starting()
    {
        _stop.Open();
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_httpPort}") };
        var starting = StartAsync();
        await Wait.ForAsync(_start.Reached);

        Assert.StartsWith("starting: Orleans is starting", await http.GetStringAsync("/healthz/ready"));
        await using var client = await CoordinationClient.ConnectAsync($"127.0.0.1:{_clientPort}");
        await client.CreateAsync("/early");

        _start.Open();
        await using var silo = await starting;
        Assert.Equal("ready\n", await http.GetStringAsync("/healthz/ready"));
    }

    [Fact]
    public async Task Stopping_silo_rejects_the_probe_and_the_client_chooses_another()
    {
        _start.Open();
        await using var other = await RunningSilo.StartAsync(
            Setup("other", FreePort.Take(), httpPort: 0), SiloMode.Select, CancellationToken.None);
        var silo = await StartAsync();
        var (stopping, running) = (GrainsOf(silo), GrainsOf(other));
        await stopping.GetGrain<IConnectionGrain>(Guid.NewGuid()).ReceiveAsync(0);
        var stopped = silo.DisposeAsync().AsTask();
        await Wait.ForAsync(_stop.Reached);

        var rejection = await Assert.ThrowsAsync<ZnodeException>(
            () => stopping.GetGrain<IConnectionGrain>(Guid.NewGuid()).ReceiveAsync(0));
        int probes = 0;
        var log = new RecordedLog();
        await using var client = await CoordinationClient.ConnectAsync(new CoordinationClientOptions
        {
            ConnectionString = "/",
            LoggerFactory = log,
            Transport = new GrainTransport(id => (++probes == 1 ? stopping : running).GetGrain<IConnectionGrain>(id)),
        });

        Assert.Equal(Protocol.ErrorCode.ConnectionLoss, rejection.Code);
        Assert.Empty(log.Warnings);
        _stop.Open();
        await stopped;
    }

    private static IGrainFactory GrainsOf(RunningSilo silo) => silo.Orleans.GetRequiredService<IGrainFactory>();

    private Task<RunningSilo> StartAsync()
    {
        var setup = Setup("silo", _clientPort, _httpPort) with
        {
            ConfigureOrleans = services => services.AddHostedService(_ => new GatedService(_start, _stop)),
        };
        return RunningSilo.StartAsync(setup, SiloMode.Select, CancellationToken.None);
    }

    private SiloSetup Setup(string name, int clientPort, int httpPort)
    {
        string[] arguments =
        [
            "--data-dir", _folder.Combine(name), "--client-port", $"{clientPort}", "--http-port", $"{httpPort}",
            "--gateway-port", $"{FreePort.Take()}",
        ];
        return new SiloSetup(
            SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration));
    }

    private sealed class Gate
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Reached => _reached.Task;

        public void Open() => _opened.SetResult();

        public Task PassAsync()
        {
            _reached.SetResult();
            return Wait.ForAsync(_opened.Task);
        }
    }

    private sealed class GatedService(Gate start, Gate stop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start.PassAsync();

        public Task StopAsync(CancellationToken cancellationToken) => stop.PassAsync();
    }
}
