using Coordination.Grains;
using Orleans;

namespace Coordination.Client.Gateways;

/// <summary>Reads the list of gateways through the Orleans client itself, so that no other port is needed.</summary>
internal sealed class GatewayListReader(IGrainFactory grains)
{
    private long _key = Random.Shared.NextInt64();

    /// <summary>Orleans sends all calls of a grain to one gateway, and those of a new grain to the next.</summary>
    public void ChangeGateway() => _key = Random.Shared.NextInt64();

    // GetGrain throws until the client has learned the cluster's grain types. The caller expects that failure in the task.
    public async Task<ListedGateway[]> ReadAsync() =>
        await grains.GetGrain<IGatewayListGrain>(_key).ListAsync().ConfigureAwait(false);
}
