using System.Net;
using Coordination.Client.Gateways;
using Coordination.Grains;
using Coordination.Hooks;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Messaging;
using Orleans.Runtime;
using Orleans.Serialization;

namespace Coordination.Client;

/// <summary>Asks a silo for the gateways every second, and gives Orleans those that this client reaches.</summary>
/// <remarks>Orleans binds each of 8,192 groups of grains to a gateway until the connection ends. So a rebalance rarely moves a
/// client to an added silo if that client has called many thousand znode grains directly.</remarks>
internal sealed partial class GatewayDiscovery : IGatewayListProvider, ILifecycleParticipant<IClusterClientLifecycle>, IDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private const int TicksPerRead = 2;
    private const int TicksUntilOutdated = 7;

    private static readonly TimeSpan s_firstCheckTimeout = TimeSpan.FromSeconds(3);

    private readonly IServiceProvider _services;
    private readonly ILogger _logger;
    private readonly LinkWatchdog _watchdog;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _firstRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // Oldest first. Each ends with Orleans' timeout at the latest.
    private readonly List<Task<ListedGateway[]>> _reads = [];
    private Task _running = Task.CompletedTask;
    private long _ticksSinceList;
    private string? _problem;

    public GatewayDiscovery(EndPoint[] seeds, IServiceProvider services)
    {
        _services = services;
        _logger = services.GetRequiredService<ILogger<GatewayDiscovery>>();
        Routes = new GatewayRoutes(
            [.. seeds.Select(seed => new GatewayAddress(seed) { OnUnresolved = (host, why) => LogUnresolved(_logger, host, why) })],
            services.GetRequiredService<Serializer>());
        _watchdog = new LinkWatchdog(Routes);
    }

    public GatewayRoutes Routes { get; }

    /// <summary>How long Orleans avoids a gateway to which it could not connect, or which has announced its stop.</summary>
    public TimeSpan MaxStaleness => TimeSpan.FromSeconds(3);

    public bool IsUpdatable => true;

    public async Task InitializeGatewayListProvider() => await Routes.CheckSeedsAsync(_stopping.Token)
        .WaitAsync(s_firstCheckTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task<IList<Uri>> GetGateways() =>
        Task.FromResult<IList<Uri>>([.. Routes.Choose(_stopping.Token).Select(static gateway => gateway.ToGatewayUri())]);

    public void Participate(IClusterClientLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(GatewayDiscovery), ServiceLifecycleStage.Active, StartAsync, StopAsync);

    // For a host that is disposed without a stop. The container calls this once for each registration.
    public void Dispose() => _stopping.Cancel();

    // Waits for the first list, so that the client survives its only seed from the start on.
    private Task StartAsync(CancellationToken cancellationToken)
    {
        // Orleans has called a gateway before this stage.
        if (!Routes.HasReadPreamble)
            throw OrleansHook.Failure(nameof(GatewayLink), "the client has connected, but no preamble of a gateway was read");
        _running = RunAsync(new GatewayListReader(_services.GetRequiredService<IClusterClient>()));
        return _firstRead.Task.WaitAsync(cancellationToken);
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(GatewayListReader reader)
    {
        while (!_stopping.IsCancellationRequested)
        {
            var tick = Task.Delay(Tick, _stopping.Token);
            // A call is also what makes Orleans dial again.
            if (_ticksSinceList % TicksPerRead == 0 || Routes.Links.Length == 0)
            {
                if (_ticksSinceList > TicksPerRead && (_reads.Count > 0 || _problem is not null))
                    reader.ChangeGateway();
                _reads.Add(Hedging.Observe(reader.ReadAsync()));
                await Task.WhenAny(_reads[^1], tick).ConfigureAwait(false);
            }
            TakeResults();
            await tick.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _watchdog.Tick();
            if (++_ticksSinceList == TicksUntilOutdated && !_stopping.IsCancellationRequested)
            {
                Routes.MarkOutdated();
                LogUnread(_logger, _problem ?? "no silo responds");
                _firstRead.TrySetResult();
            }
        }
        _firstRead.TrySetResult();
    }

    private void TakeResults()
    {
        while (_reads.FindIndex(static read => read.IsCompleted) is >= 0 and var index)
        {
            var read = _reads[index];
            _watchdog.Note(hasFailed: !read.IsCompletedSuccessfully);
            _problem = read.Exception?.InnerException!.Message;
            _reads.RemoveAt(index);
            if (!read.IsCompletedSuccessfully)
                continue;
            // A late response of a silo that was frozen must not replace this list.
            _reads.RemoveRange(0, index);
            Routes.SetList(read.Result, _stopping.Token);
            _ticksSinceList = 0;
            _firstRead.TrySetResult();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot read the list of silos; using the known gateways: {Reason}")]
    private static partial void LogUnread(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot resolve the gateway {Host}: {Reason}")]
    private static partial void LogUnresolved(ILogger logger, string host, string reason);
}
