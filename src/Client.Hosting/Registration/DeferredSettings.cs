using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

/// <summary>The clients that connect through the application's Orleans client, and thus only after its start.</summary>
internal interface IOrleansClients
{
    bool Contains(ICoordinationClient client);
}

/// <summary>Gives the application's client to live configuration with <see cref="SettingsRoute.ApplicationClient"/>. It does so in
/// its constructor, because the constructors of the other hosted services can read settings.</summary>
internal sealed class DeferredSettings : IHostedLifecycleService
{
    private readonly List<CoordinationConfigurationProvider> _loadedAfterOrleans = [];

    public DeferredSettings(IServiceProvider services)
    {
        foreach (var provider in Find(services))
        {
            var client = services.GetService<ICoordinationClient>()
                ?? throw new InvalidOperationException(MissingConnection.Describe(provider.Path));
            if (services.GetService<ILoggerFactory>() is { } loggers)
                provider.Log.Adopt(loggers);
            provider.Use(client);
            if (services.GetService<IOrleansClients>()?.Contains(client) == true)
                _loadedAfterOrleans.Add(provider);
            else
                provider.Load();
        }
    }

    /// <summary>Each call that can add a client calls this, because the configuration has no access to the services.</summary>
    internal static void Register(IServiceCollection services)
    {
        ServiceSupervisor.Register(services);
        if (!services.Any(static service => !service.IsKeyedService && service.ImplementationType == typeof(DeferredSettings)))
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService, DeferredSettings>());
    }

    /// <summary>The providers that still need the application's client.</summary>
    internal static List<CoordinationConfigurationProvider> Find(IServiceProvider services) =>
        services.GetService<IConfiguration>() is { } configuration
            ? [.. LiveSection.Of(configuration).Select(static one => one.Provider).Where(static one => one.NeedsClient).Distinct()]
            : [];

    public Task StartedAsync(CancellationToken cancellationToken) => _loadedAfterOrleans.Count == 0
        ? Task.CompletedTask
        : Task.Run(() => _loadedAfterOrleans.ForEach(static one => one.Load()), cancellationToken).WaitAsync(cancellationToken);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
