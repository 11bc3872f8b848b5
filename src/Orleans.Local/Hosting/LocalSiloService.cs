using Coordination.Hooks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Reminders;
using Orleans.Runtime;

namespace Orleans.Hosting;

/// <summary>Starts and stops the silo, with the reminder table open around it.</summary>
internal sealed class LocalSiloService(
    IHostedService silo, LocalReminderTable reminders, NoListeners listeners, IOptions<LocalOrleansOptions> options,
    TimeProvider time) : IHostedService
{
    private bool _isStarted;

    /// <summary>Replaces the hosted service of Orleans, whose stop has no timeout.</summary>
    public static void Install(IServiceCollection services)
    {
        ServiceDescriptor orleans = services.LastOrDefault(static service =>
            service.ServiceType == typeof(IHostedService) && service.ImplementationType?.Assembly == typeof(Silo).Assembly)
            ?? throw OrleansHook.Failure(nameof(LocalSiloService), "the hosted service of the silo is not registered");
        services.Remove(orleans);
        services.AddSingleton<IHostedService>(provider => ActivatorUtilities.CreateInstance<LocalSiloService>(
            provider, ActivatorUtilities.CreateInstance(provider, orleans.ImplementationType!)));
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        // An unusable file is reported before any part of the silo runs.
        reminders.Open();
        await silo.StartAsync(cancellationToken);
        _isStarted = true;
        listeners.CheckBound();
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!_isStarted) return;
        using var timeout = new CancellationTokenSource(options.Value.ShutdownTimeout, time);
        using var cutoff = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await silo.StopAsync(cutoff.Token);
        reminders.Dispose();
    }
}
