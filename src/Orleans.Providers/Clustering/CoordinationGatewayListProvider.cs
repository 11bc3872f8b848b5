using Coordination.Providers.Records;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime;

namespace Coordination.Providers.Clustering;

/// <summary>Lists the gateways of the active silos for an Orleans client.</summary>
internal sealed class CoordinationGatewayListProvider(
    RecordStores stores, IOptions<ClusterOptions> cluster, IOptions<GatewayOptions> gateways) : IGatewayListProvider
{
    private readonly MembersZnode _members = new(stores.Open<CoordinationClusteringOptions>(), cluster.Value.ClusterId);

    public TimeSpan MaxStaleness => gateways.Value.GatewayListRefreshPeriod;

    public bool IsUpdatable => true;

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken)
    {
        var (rows, _) = await _members.ReadAsync(cancellationToken).ConfigureAwait(false);
        return [.. rows.Where(static row => row.Status == SiloStatus.Active && row.ProxyPort != 0)
            .Select(static row => SiloAddress.New(row.SiloAddress.Endpoint.Address, row.ProxyPort, row.SiloAddress.Generation))
            .Select(static gateway => gateway.ToGatewayUri())];
    }

    Task IGatewayListProvider.InitializeGatewayListProvider() => Task.CompletedTask;

    Task<IList<Uri>> IGatewayListProvider.GetGateways() => GetGatewaysAsync(CancellationToken.None);
}
