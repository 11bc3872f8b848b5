using Coordination.Client.Recipes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Hosting;

/// <summary>Acts for the library's background services when the application begins to stop. Leader-elected and partitioned
/// services cannot do so themselves, because their constructors receive only a client.</summary>
internal sealed class ServiceSupervisor(IServiceProvider services) : IHostedLifecycleService, IDisposable
{
    private CancellationTokenRegistration _registration;

    internal static void Register(IServiceCollection services)
    {
        if (!services.Any(static service => !service.IsKeyedService && service.ImplementationType == typeof(ServiceSupervisor)))
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService, ServiceSupervisor>());
    }

    // The constructor cannot ask for the hosted services, because this is one of them.
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<IHostApplicationLifetime>() is not { } lifetime)
            return Task.CompletedTask;
        List<BackgroundService> supervised =
        [
            .. services.GetServices<IHostedService>().OfType<BackgroundService>()
                .Where(static service => service is LeaderElectedService or PartitionedService or LoopService),
        ];
        bool failureStopsHost = HostSettings.FailureStopsHost(services);
        _registration = lifetime.ApplicationStopping.Register(() => BeginStop(supervised, failureStopsHost));
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _registration.Dispose();

    private static void BeginStop(List<BackgroundService> supervised, bool failureStopsHost)
    {
        // A host of version 10 would exit with 0, which a process supervisor takes for a deliberate stop. Later hosts throw.
        bool hasFailed = supervised.Exists(static service => service.ExecuteTask is { IsFaulted: true });
        if (hasFailed && failureStopsHost && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
        // The host cancels its own tokens only after running jobs have finished, which leaves little time to save a state.
        foreach (var service in supervised.OfType<IStopsAtOnce>())
            WorkThreads.Cancel(service.Stopping);
    }
}

/// <summary>A service whose work is cancelled as soon as the application begins to stop.</summary>
internal interface IStopsAtOnce
{
    CancellationTokenSource Stopping { get; }
}
