using System.Text;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

internal sealed record SetDataRequest(string Path, string Data, int Version = -1) : SingleWrite(Path)
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number) => Response.Of(
        await client.SetDataAsync(Path, Encoding.UTF8.GetBytes(Data), Version, number),
        (response, stat) => response with { Stat = stat });

    public override MultiOperation ToPart() => MultiOperation.SetData(Path, Encoding.UTF8.GetBytes(Data), Version);

    public override string ToString() => $"set {Path} \"{Data}\" version {Version}";
}
