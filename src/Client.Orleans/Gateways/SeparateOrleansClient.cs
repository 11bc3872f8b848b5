using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Gateways;

/// <summary>Coordination's Orleans client in an application that has a silo or an Orleans client of its own. Orleans allows only
/// one of them in a service container, so this client has another container.</summary>
internal sealed class SeparateOrleansClient(IServiceProvider application) : IHostedService, IOrleansStart, IAsyncDisposable
{
    // Not in the constructor: the host constructs this service before the configuration is final.
    private readonly Lazy<ServiceProvider> _services = new(() => CreateServices(application));

    public IClusterClient Grains => _services.Value.GetRequiredService<IClusterClient>();

    /// <summary>The clients that connect through this Orleans client.</summary>
    public OrleansClientStop Sessions => _services.Value.GetRequiredService<OrleansClientStop>();

    public string? Problem => Service.Problem;

    private OrleansClientService Service => _services.Value.GetRequiredService<OrleansClientService>();

    public static void Add(IServiceCollection services, Func<GatewayTarget> read)
    {
        services.AddSingleton(_ => read());
        services.AddSingleton<SeparateOrleansClient>();
        services.AddSingleton<IOrleansStart>(static provider => provider.GetRequiredService<SeparateOrleansClient>());
        // It starts first and stops last, because the application's grains and providers can use the session.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(
            static provider => provider.GetRequiredService<SeparateOrleansClient>()));
    }

    public Task StartAsync(CancellationToken cancellationToken) => Service.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) =>
        _services.IsValueCreated ? Service.StopAsync(cancellationToken) : Task.CompletedTask;

    public ValueTask DisposeAsync() => _services.IsValueCreated ? _services.Value.DisposeAsync() : default;

    // The application's services are added as instances, which a container does not dispose.
    private static ServiceProvider CreateServices(IServiceProvider application)
    {
        var services = new ServiceCollection();
        var log = new ApplicationLog(application.GetRequiredService<ILoggerFactory>());
        services.AddLogging(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(log));
        services.AddSingleton(application.GetRequiredService<IOptions<CoordinationHostOptions>>());
        if (application.GetService<IHostApplicationLifetime>() is { } lifetime)
            services.AddSingleton(lifetime);
        services.AddSingleton<IOutgoingGrainCallFilter, RequestContextFilter>();
        var target = application.GetRequiredService<GatewayTarget>();
        OrleansClientService.Add(services, () => target);
        return services.BuildServiceProvider();
    }

    /// <summary>Writes to the application's log. The filters of this container then do not affect the application's Orleans.
    /// </summary>
    private sealed class ApplicationLog(ILoggerFactory loggers) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => loggers.CreateLogger(categoryName);

        public void Dispose()
        {
        }
    }

    /// <summary>Orleans would send the context of the application's grain calls along, and Coordination's silos cannot read the
    /// application's types.</summary>
    private sealed class RequestContextFilter : IOutgoingGrainCallFilter
    {
        // The method is async, so that the caller keeps its context.
        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            foreach (var (key, value) in RequestContext.Entries.ToList())
            {
                // A GrainSession sends its name and its password in the context.
                if (value is not (string or byte[]))
                    RequestContext.Remove(key);
            }
            await context.Invoke().ConfigureAwait(false);
        }
    }
}
