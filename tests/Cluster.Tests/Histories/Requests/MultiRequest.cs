using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record MultiRequest(params IReadOnlyList<SingleWrite> Writes) : WriteRequest
{
    public override IReadOnlyList<SingleWrite> Parts => Writes;

    public override async Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number) => Response.Of(
        await client.MultiAsync(number, [.. Writes.Select(write => write.ToPart())]),
        (response, results) => response with { Results = results });

    public override string ToString() => $"multi {{ {string.Join("; ", Writes)} }}";
}
