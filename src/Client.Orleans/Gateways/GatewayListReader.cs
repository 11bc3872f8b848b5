using System.Text.Json;
using Coordination.Grains;
using Orleans;
using Orleans.Runtime;

namespace Coordination.Client.Gateways;

/// <summary>Reads the list of gateways through the Orleans client itself, so that no other port is needed.</summary>
internal sealed class GatewayListReader(IGrainFactory grains, Func<CoordinationClientOptions, CoordinationClientOptions> configure)
    : IAsyncDisposable
{
    private const string Members = "/zookeeper/orleans/members";

    private long _key = Random.Shared.NextInt64();
    private CoordinationClient? _session;

    /// <summary>Orleans sends all calls of a grain to one gateway, and those of a new grain to the next.</summary>
    public void ChangeGateway() => _key = Random.Shared.NextInt64();

    public async Task<ListedGateway[]> ReadAsync(CancellationToken cancellationToken)
    {
        if (ForeignCluster.IsKnown<IGatewayListGrain>(grains))
            return await grains.GetGrain<IGatewayListGrain>(_key).ListAsync().ConfigureAwait(false);
        // Before 0.4.0, only an ensemble has a list: its membership table, which is a znode.
        _session ??= CreateSession();
        return Parse((await _session.GetDataAsync(Members, cancellationToken).ConfigureAwait(false)).Text ?? "");
    }

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? default;

    private static ListedGateway[] Parse(string table)
    {
        using var document = JsonDocument.Parse(table);
        return
        [
            .. from silo in document.RootElement.GetProperty("silos").EnumerateArray()
               let address = SiloAddress.FromParsableString(silo.GetProperty("address").GetString()!)
               let port = silo.GetProperty("gatewayPort").GetInt32()
               where port != 0 && silo.GetProperty("status").ValueEquals(nameof(SiloStatus.Active))
               select new ListedGateway(address, address.Endpoint.Address.ToString(), port),
        ];
    }

    private CoordinationClient CreateSession()
    {
        var options = new CoordinationClientOptions
        {
            ConnectionString = "/",
            SessionTimeout = TimeSpan.FromSeconds(6),
            ConnectTimeout = TimeSpan.FromSeconds(2),
            CloseTimeout = TimeSpan.FromSeconds(1),
        };
        return new CoordinationClient((configure(options) with { ConnectionString = "/" }).UseOrleans(grains));
    }
}
