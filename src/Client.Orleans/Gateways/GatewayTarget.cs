using Coordination.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Coordination.Client.Gateways;

/// <summary>The gateways of an application, and the options of its session.</summary>
internal sealed class GatewayTarget(string text, GatewayConnectionString parsed, CoordinationClientOptions options)
    : ClientTarget(text, options)
{
    internal GatewayConnectionString Parsed => parsed;

    /// <summary>Adds an Orleans client, which reads its target when the services first need it.</summary>
    /// <param name="services">The container of the Orleans client.</param>
    /// <param name="read">Reads the target.</param>
    /// <param name="hasTimeLimit">Whether the start fails if no silo responds in time.</param>
    internal static void AddOrleansClient(
        IServiceCollection services, Func<GatewayTarget> read, Func<IServiceProvider, bool> hasTimeLimit)
    {
        services.AddSingleton(_ => read());
        // Orleans would use the application's clock. A test that advances it would time out the calls that carry the session.
        services.TryAddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, TimeProvider.System);
        services.AddOrleansClient(static orleans => orleans.UseDiscovery(static provider =>
            new GatewayDiscovery(provider.GetRequiredService<GatewayTarget>().Parsed.Gateways, provider)));
        services.AddOptions<ClusterOptions>().Configure<GatewayTarget>(
            static (cluster, target) => cluster.ClusterId = cluster.ServiceId = target.Parsed.Cluster);
        services.AddOptions<ClientConnectionOptions>().Configure<GatewayTarget>(static (connections, target) =>
        {
            if (target.Parsed.Tls is { } tls)
                connections.ConfigureConnection(tls.Install);
        });
        services.AddSingleton(
            provider => provider.GetRequiredService<GatewayTarget>().CreateWait(provider, hasTimeLimit(provider)));
        services.AddSingleton<IClientConnectionRetryFilter>(static provider => provider.GetRequiredService<GatewayWait>());
        // Orleans warns at each call during an outage, which the discovery reports once. Later rules override this one.
        services.Configure<LoggerFilterOptions>(static logging =>
            logging.Rules.Insert(0, new LoggerFilterRule(null, "Orleans.Messaging.GatewayManager", LogLevel.Error, null)));
    }

    internal override ISettingsConnection Open()
    {
        var services = new ServiceCollection().AddLogging();
        // The application can start without its settings, and must still receive them after a long outage.
        AddOrleansClient(services, () => this, hasTimeLimit: static _ => false);
        services.AddSession((_, _) => Options);
        return new GatewaySettingsConnection(services.BuildServiceProvider());
    }

    private GatewayWait CreateWait(IServiceProvider services, bool hasTimeLimit) => new(
        services.GetRequiredService<GatewayDiscovery>().Routes, parsed.Cluster,
        services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId,
        hasTimeLimit ? Options.InitialConnectTimeout : Timeout.InfiniteTimeSpan,
        services.GetRequiredService<ILogger<GatewayDiscovery>>());
}
