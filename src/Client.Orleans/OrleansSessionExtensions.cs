using System.Diagnostics.Metrics;
using Coordination.Client.Gateways;
using Coordination.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans;

namespace Coordination.Client;

/// <summary>Adds an <see cref="OrleansSession"/> to an application that has an Orleans client.</summary>
public static class OrleansSessionExtensions
{
    /// <summary>Adds one <see cref="OrleansSession"/>, and its client as the <see cref="ICoordinationClient"/> unless there is one.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="configure">Changes the options. By default, the session uses the application's logging.</param>
    /// <remarks>The session connects in the background, and requests wait for it. It is closed before the Orleans client stops.
    /// </remarks>
    public static IServiceCollection AddOrleansSession(
        this IServiceCollection services, Func<CoordinationClientOptions, CoordinationClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var servers = new ServersInCode(nameof(AddOrleansSession), "Call AddCoordinationOrleansClient instead");
        servers.CheckAtStart(services, static provider => provider.GetRequiredService<OrleansSession>());
        return services.AddSession(
            (provider, options) => servers.Check(provider.GetService<IConfiguration>(), configure?.Invoke(options) ?? options));
    }

    internal static IServiceCollection AddSession(
        this IServiceCollection services, Func<IServiceProvider, CoordinationClientOptions, CoordinationClientOptions> configure)
    {
        OrleansClientStop.Register(services);
        DeferredSettings.Register(services);
        services.TryAddSingleton(provider =>
        {
            var grains = provider.GetService<SeparateOrleansClient>()?.Grains ?? provider.GetRequiredService<IGrainFactory>();
            var options = new CoordinationClientOptions
            {
                ConnectionString = "/",
                LoggerFactory = provider.GetService<ILoggerFactory>(),
                MeterFactory = provider.GetService<IMeterFactory>(),
            };
            options = configure(provider, options).UseOrleans(grains);
            var client = new CoordinationClient(options);
            provider.GetRequiredService<Action<CoordinationClientOptions, ICoordinationClient>>()(options, client);
            return new OrleansSession(grains, client, options.ClientName);
        });
        services.TryAddSingleton(static provider => provider.GetRequiredService<OrleansSession>().Client);
        return services;
    }
}
