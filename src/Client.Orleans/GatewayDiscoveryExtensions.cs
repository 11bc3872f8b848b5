using System.Net;
using Coordination.Client.Gateways;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Messaging;

namespace Coordination.Client;

/// <summary>Lets an Orleans client find the silos.</summary>
public static class GatewayDiscoveryExtensions
{
    /// <summary>Connects to the given gateways, and then to those of all silos that are alive: the client uses silos that were
    /// added, and leaves those that were declared dead.</summary>
    /// <param name="builder">The Orleans client.</param>
    /// <param name="gateways">The <c>--gateway-port</c> of at least one silo, as <see cref="IPEndPoint"/> or
    /// <see cref="DnsEndPoint"/>. One of them must respond when the client starts.</param>
    /// <exception cref="ArgumentException">There is no gateway, or one has another type.</exception>
    /// <remarks>The given gateways can be proxies. They stay in use if the client cannot reach what the silos advertise.</remarks>
    public static IClientBuilder UseGatewayDiscovery(this IClientBuilder builder, IEnumerable<EndPoint> gateways)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(gateways);
        EndPoint[] seeds = [.. gateways];
        if (seeds.Length == 0 || !seeds.All(static seed => seed is IPEndPoint or DnsEndPoint))
            throw new ArgumentException("At least one gateway is needed, each an IPEndPoint or a DnsEndPoint.", nameof(gateways));
        return builder.UseDiscovery(provider => new GatewayDiscovery(seeds, provider));
    }

    internal static IClientBuilder UseDiscovery(this IClientBuilder builder, Func<IServiceProvider, GatewayDiscovery> create)
    {
        ClientLogFilter.Install(builder.Services);
        builder.Services.AddSingleton(create)
            .AddSingleton<IGatewayListProvider>(static provider => provider.GetRequiredService<GatewayDiscovery>())
            .AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>>(
                static provider => provider.GetRequiredService<GatewayDiscovery>());
        // One middleware before that of TLS, and one after it.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<ClientConnectionOptions>>(
            new ConfigureOptions<ClientConnectionOptions>(static options => options.ConfigureConnection(static connections =>
            {
                var routes = connections.ApplicationServices.GetRequiredService<GatewayDiscovery>().Routes;
                connections.Use(next => connection => routes.TrackAsync(connection, next));
            }))));
        builder.Services.PostConfigure<ClientConnectionOptions>(static options => options.ConfigureConnection(static connections =>
            connections.Use(static next => connection => connection.Features.Get<GatewayLink>()!.ObserveAsync(next))));
        // Behind a proxy, the next attempt can reach another silo.
        builder.Configure<ConnectionOptions>(static options => options.ConnectionRetryDelay = GatewayDiscovery.Tick / 2);
        // Orleans' default is a minute. The list is in memory.
        return builder.Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = GatewayDiscovery.Tick);
    }
}
