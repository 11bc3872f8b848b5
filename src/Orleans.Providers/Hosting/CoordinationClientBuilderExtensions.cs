using Coordination.Providers.Clustering;
using Coordination.Providers.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Orleans.Hosting;

/// <summary>Connects Orleans clients to an application whose membership table is in Coordination or Apache ZooKeeper.</summary>
public static class CoordinationClientBuilderExtensions
{
    /// <summary>Finds the gateways of the active silos in the membership table. The client only reads znodes.</summary>
    /// <param name="builder">The Orleans client. It needs the silos' <see cref="ClusterOptions.ClusterId"/>.</param>
    /// <param name="configure">Changes the options; null for no changes. By default, the provider uses the application's
    /// <see cref="Coordination.Client.ICoordinationClient"/>.</param>
    public static IClientBuilder UseCoordinationClustering(
        this IClientBuilder builder, Action<CoordinationClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddProvider(Options.DefaultName, configure)
            .AddSingleton<IGatewayListProvider, CoordinationGatewayListProvider>();
        return builder;
    }
}
