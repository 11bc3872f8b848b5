using Orleans;
using Orleans.Concurrency;
using Orleans.Runtime;

namespace Coordination.Grains;

/// <summary>Lists the gateways. The key is random, and the grain runs on the silo that receives the call.</summary>
internal interface IGatewayListGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the gateways of the active silos.</summary>
    /// <exception cref="ZnodeException">CONNECTIONLOSS: the silo is stopping or cut off, so its list may be outdated.</exception>
    [AlwaysInterleave]
    Task<ListedGateway[]> ListAsync();
}

/// <summary>The address that a silo advertises to Orleans clients.</summary>
[GenerateSerializer, Immutable]
[Alias("Coordination.ListedGateway")]
internal sealed record ListedGateway([property: Id(0)] SiloAddress Silo, [property: Id(1)] string Host, [property: Id(2)] int Port);

/// <summary>Two fields of Orleans' internal <c>ConnectionPreamble</c>, which a gateway sends first.</summary>
[GenerateSerializer, Immutable]
[Alias("Coordination.GatewayPreamble")]
internal sealed class GatewayPreamble
{
    [Id(2)]
    public SiloAddress? Silo { get; set; }

    [Id(3)]
    public string? Cluster { get; set; }
}
