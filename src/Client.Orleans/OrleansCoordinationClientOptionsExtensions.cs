using Coordination.Grains;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client;

/// <summary>Connects clients through Orleans grains instead of TCP.</summary>
public static class OrleansCoordinationClientOptionsExtensions
{
    /// <summary>Returns options for connections through Orleans grains. The client's features and guarantees are the same as over
    /// TCP.</summary>
    /// <param name="options">The options. Only the root in the connection string is used: <c>/</c>, or <c>/app</c>.</param>
    /// <param name="grains">An <c>IClusterClient</c>, or the grain factory of a silo in the same process. It must be usable as long
    /// as the client.</param>
    /// <remarks>The connection has no IP address, so ACLs with the scheme <c>ip</c> never match. Orleans' own TLS replaces
    /// the option <c>Tls</c>, and the only limit on connections is the silo's <c>--max-connections</c>.</remarks>
    public static CoordinationClientOptions UseOrleans(this CoordinationClientOptions options, IGrainFactory grains)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(grains);
        return options with { Transport = new GrainTransport(id => GetGrain(grains, id)) { Factory = grains } };
    }

    // Not earlier: a silo that joins Coordination's cluster knows only its own grains until it has started.
    private static IConnectionGrain GetGrain(IGrainFactory grains, Guid id) => ForeignCluster.IsKnown<IManagementGrain>(grains)
        ? ForeignCluster.Explain(grains, () => grains.GetGrain<IConnectionGrain>(id))
        : throw new TransportNotStartedException("the Orleans client has not connected yet; it does so when its host starts");
}
