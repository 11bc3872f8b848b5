using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Coordination.Client.Gateways;

/// <summary>Starts and stops the Orleans client in place of Orleans' own hosted service, whose start always waits for a silo.
/// </summary>
/// <param name="services">The container of the Orleans client.</param>
/// <param name="orleans">Orleans' own hosted services.</param>
internal sealed partial class OrleansClientService(IServiceProvider services, IHostedService[] orleans)
    : IHostedService, IOrleansStart, IDisposable
{
    private readonly GatewayWait _wait = services.GetRequiredService<GatewayWait>();
    private readonly OrleansClientStop _sessions = services.GetRequiredService<OrleansClientStop>();
    private readonly IHostApplicationLifetime? _lifetime = services.GetService<IHostApplicationLifetime>();
    private readonly ILogger _logger = services.GetRequiredService<ILogger<GatewayDiscovery>>();
    private readonly CancellationTokenSource _stopping = new();
    private Task _connecting = Task.CompletedTask;

    public string? Problem => _connecting.IsCompleted ? null : _wait.Problems ?? "No silo has responded yet";

    /// <summary>Adds an Orleans client, and this service at the place of Orleans' own.</summary>
    public static void Add(IServiceCollection services, Func<GatewayTarget> read)
    {
        var earlier = services.ToHashSet();
        GatewayTarget.AddOrleansClient(services, read, hasTimeLimit: WaitsForSilo);
        var replaced = services.Except(earlier).Where(static service => service.ServiceType == typeof(IHostedService)).ToList();
        replaced.ForEach(service => services.Remove(service));
        OrleansClientStop.Register(services);
        services.AddSingleton(provider => new OrleansClientService(provider, [.. replaced.Select(one => Create(one, provider))]));
        services.AddSingleton<IHostedService>(static provider => provider.GetRequiredService<OrleansClientService>());
        services.AddSingleton<IOrleansStart>(static provider => provider.GetRequiredService<OrleansClientService>());
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (!WaitsForSilo(services))
        {
            _connecting = ConnectInBackgroundAsync();
            return;
        }
        try
        {
            await ConnectAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (_lifetime is { ApplicationStopping.IsCancellationRequested: true })
        {
            throw InterruptedStart.Create(cancellationToken);
        }
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        // The sessions work before Orleans has completed its start, and it stops only the stages that it has started.
        await _sessions.CloseAllAsync(cancellationToken).ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _connecting.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var part in Enumerable.Reverse(orleans))
            await part.StopAsync(cancellationToken).ConfigureAwait(false);
    }

    // For a host that is disposed without a stop. The container calls this once for each registration.
    public void Dispose() => _stopping.Cancel();

    private static bool WaitsForSilo(IServiceProvider services) =>
        services.GetRequiredService<IOptions<CoordinationHostOptions>>().Value.WaitForSilo;

    private static IHostedService Create(ServiceDescriptor service, IServiceProvider provider) => (IHostedService)(
        service.ImplementationInstance ?? service.ImplementationFactory?.Invoke(provider)
        ?? ActivatorUtilities.CreateInstance(provider, service.ImplementationType!));

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        foreach (var part in orleans)
            await part.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task ConnectInBackgroundAsync()
    {
        try
        {
            await ConnectAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // The application stops.
        }
        catch (Exception failure)
        {
            // Only a wrong setting ends the wait, and Orleans cannot start a client twice.
            LogCannotConnect(_logger, failure.Message);
            if (Environment.ExitCode == 0)
                Environment.ExitCode = 1;
            _lifetime?.StopApplication();
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Stopping the application: its Orleans client cannot start. {Reason}")]
    private static partial void LogCannotConnect(ILogger logger, string reason);
}
