using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>deleteContainer, which only the server itself may use.</summary>
internal sealed record DeleteContainerRequest(int Session, string Path) : Request(Session)
{
    public override async Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side)
    {
        var reply = await ReadAsync(
            client.SendAsync(
                OperationCode.DeleteContainer,
                ToString(),
                writer => writer.WriteString(side.Full(Path)),
                static (ref JuteReader _) => default(Nothing)),
            side,
            static (_, _) => { });
        if (reply.Error == ErrorCode.Unimplemented)
            await client.Ended.WaitAsync(Side.MaxEndTime);
        return reply;
    }

    public override string ToString() => $"deleteContainer {Path}";
}
