using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>Restores the client's watches on a new connection.</summary>
/// <param name="RelativeZxid">The last zxid that the client has seen.</param>
/// <param name="Watches">The watches to restore.</param>
internal sealed record SetWatchesRequest(long RelativeZxid, WatchSet Watches) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) => Response.Of(await client.SetWatches2Async(
        RelativeZxid, Watches.Data, Watches.Exists, Watches.Children, Watches.Persistent, Watches.Recursive));

    public override string ToString() => $"setWatches from 0x{RelativeZxid:x}: {Watches}";
}
