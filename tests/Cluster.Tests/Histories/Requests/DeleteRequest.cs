using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record DeleteRequest(string Path, int Version = -1) : SingleWrite(Path)
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number) =>
        Response.Of(await client.DeleteAsync(Path, Version, number));

    public override MultiOperation ToPart() => MultiOperation.Delete(Path, Version);

    public override string ToString() => $"delete {Path} version {Version}";
}
