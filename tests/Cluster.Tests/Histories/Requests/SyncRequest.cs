using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record SyncRequest(string Path) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) => Response.Of(await client.SyncAsync(Path));

    public override string ToString() => $"sync {Path}";
}
