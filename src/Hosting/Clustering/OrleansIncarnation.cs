using Coordination.Hosting.Logging;
using Coordination.Hosting.Options;
using Coordination.ZooKeeperFrontend.Connections;
using Orleans.Runtime;
using OrleansSilo = Orleans.Runtime.Silo;

namespace Coordination.Hosting.Clustering;

/// <summary>One run of Orleans. Orleans cannot start twice, so each run has a service container of its own.</summary>
internal sealed class OrleansIncarnation(IServiceProvider silo) : IFatalErrorHandler
{
    // Orleans logs errors after an incomplete start. So a shutdown cancels only a start that is stuck, for example because another
    // silo does not respond.
    private static readonly TimeSpan _gracePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _abortTimeout = TimeSpan.FromSeconds(5);

    private readonly Stack<IHostedService> _started = new();
    private readonly CancellationTokenSource _hurry = new(), _failed = new();
    private IHost? _host;
    private CancellationTokenRegistration _ending;
    private ISiloStatusOracle _known = null!;
    private OrleansStatus _status = null!;
    private Exception? _failure;
    private volatile bool _hasStarted;

    /// <summary>The services of the silo, which outlive this run.</summary>
    public IServiceProvider Silo => silo;

    public IServiceProvider Services => _host!.Services;

    public bool HasStarted => _hasStarted;

    /// <param name="generation">Null to let Orleans choose one.</param>
    /// <param name="ending">Cancelled when the silo begins to stop.</param>
    public async Task StartAsync(int? generation, CancellationToken ending)
    {
        // This computes for half a second. Heartbeats and clients need the threads of the pool meanwhile.
        var hosted = await Task.Factory.StartNew(
            () => Create(generation, ending), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        ending.ThrowIfCancellationRequested();
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(_failed.Token);
        await using var stopping = ending.Register(() => abort.CancelAfter(_gracePeriod));
        try
        {
            await hosted[0].StartAsync(abort.Token);
        }
        catch
        {
            await AbortAsync();
            if (_failure is not null)
                throw _failure;
            throw;
        }
        _started.Push(hosted[0]);
        _known = Services.GetRequiredService<ISiloStatusOracle>();
        _hasStarted = true;
        Services.GetRequiredService<OrleansListeners.Bindings>().Check();
        // The dashboard calls grains when it starts.
        foreach (var service in hosted.Skip(1))
        {
            ending.ThrowIfCancellationRequested();
            _started.Push(service);
            await service.StartAsync(ending);
        }
        if (_failure is not null)
            throw _failure;
    }

    public SiloAddress Address => _known.SiloAddress;

    /// <summary>The other silos that Orleans considers alive. Unlike the services, this can be used after the stop.</summary>
    public SiloAddress[] OtherSilos() => [.. _known.GetActiveSilos().Where(other => !other.Equals(_known.SiloAddress))];

    public async Task<Exception> WaitForFailureAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, _failed.Token).WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        cancellationToken.ThrowIfCancellationRequested();
        return _failure!;
    }

    /// <summary>Completes the requests through grains, stops what has started, and disposes the services.</summary>
    /// <param name="cancellationToken">Makes the stop abrupt.</param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_host is not IAsyncDisposable host)
            return;
        await _ending.DisposeAsync();
        Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        using var abrupt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _hurry.Token);
        try
        {
            await Services.GetRequiredService<GrainConnections>().StopAsync(cancellationToken);
            while (_started.TryPop(out var service))
                await service.StopAsync(abrupt.Token);
        }
        finally
        {
            // Orleans waits here for a stop that hangs.
            await host.DisposeAsync().AsTask().WaitAsync(_abortTimeout, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the stop without waiting for other silos.</summary>
    public void Hurry() => _ = _hurry.CancelAsync();

    bool IFatalErrorHandler.IsUnexpected(Exception exception) => true;

    // Orleans' own handler would abort the process.
    void IFatalErrorHandler.OnFatalException(object? sender, string? context, Exception? exception)
    {
        var self = Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        var failure = exception is null
            ? new OrleansException(
                $"the other silos get no response from its {KnownOptions.SiloPort} at {self}, and have declared Orleans dead there")
            : new OrleansException($"{context}: {exception.Message}", exception);
        if (Interlocked.CompareExchange(ref _failure, failure, null) is null)
            _ = _failed.CancelAsync();
    }

    // The first hosted service is Orleans' silo.
    private IHostedService[] Create(int? generation, CancellationToken ending)
    {
        _host = GrainHosting.CreateHost(this, generation);
        var lifetime = Services.GetRequiredService<IHostApplicationLifetime>();
        _ending = ending.Register(lifetime.StopApplication);
        _failed.Token.Register(lifetime.StopApplication);
        IHostedService[] hosted = [.. Services.GetServices<IHostedService>()];
        _status = new OrleansStatus(Services.GetRequiredService<OrleansSilo>());
        Services.GetRequiredService<ISiloStatusOracle>().SubscribeToSiloStatusEvents(Services.GetRequiredService<PlannedStops>());
        GatewayCheck.Run(Services);
        return hosted;
    }

    // Orleans refuses to stop a silo that is still starting. Its grain directory would then spin in a loop, and occupy a core of a
    // process that continues.
    private async Task AbortAsync()
    {
        var orleans = Services.GetRequiredService<OrleansSilo>();
        if (_status.IsCreated)
            return;
        _status.SetRunning();
        Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        // A cancelled token makes the stop abrupt: it waits for no other silo.
        await orleans.StopAsync(new CancellationToken(canceled: true)).WaitAsync(_abortTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
