using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

internal sealed record DeleteRequest(int Session, string Path, int Version) : Request(Session), IMultiPart
{
    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side) =>
        ReadAsync(client.DeleteAsync(side.Full(Path), Version), side, static (_, _) => { });

    public MultiOperation ToMultiOperation(Side side) => MultiOperation.Delete(side.Full(Path), Version);

    public override string ToString() => $"delete {Path} version={Version}";
}
