using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record CloseRequest : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) =>
        Response.Of(await client.CloseSessionAsync());

    public override string ToString() => "close the session";
}
