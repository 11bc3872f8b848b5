using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record AddWatchRequest(string Path, AddWatchMode Mode) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) =>
        Response.Of(await client.AddWatchAsync(Path, Mode));

    public override string ToString() => $"addWatch {Path} {Mode}";
}
