using Coordination.Grains.GatewayPort;
using Coordination.Server;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <inheritdoc cref="IGatewayListGrain"/>
[StatelessWorker(1), CollectionAgeLimit(Minutes = 2)]
internal sealed class GatewayListGrain(GatewayList list, ServingPermission permission, IHostApplicationLifetime lifetime)
    : Grain, IGatewayListGrain
{
    public Task<ListedGateway[]> ListAsync() =>
        permission.MayServe(permission.Now) && !lifetime.ApplicationStopping.IsCancellationRequested
            ? list.ReadAsync()
            : throw new ZnodeException(ErrorCode.ConnectionLoss, "gateways", "the silo does not serve clients now");
}
