using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A check, which is valid only in a multi. Outside of one, the server closes the connection.</summary>
internal sealed record CheckRequest(int Session, string Path, int Version) : Request(Session), IMultiPart
{
    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side) => ReadAsync(
        client.SendAsync(
            OperationCode.Check,
            ToString(),
            writer =>
            {
                writer.WriteString(side.Full(Path));
                writer.WriteInt(Version);
            },
            static (ref JuteReader _) => default(Nothing)),
        side,
        static (_, _) => { });

    public MultiOperation ToMultiOperation(Side side) => MultiOperation.Check(side.Full(Path), Version);

    public override string ToString() => $"check {Path} version={Version}";
}
