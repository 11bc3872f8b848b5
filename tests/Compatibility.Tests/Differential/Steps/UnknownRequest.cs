using System.Globalization;
using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A request with an unknown operation.</summary>
internal sealed record UnknownRequest(int Session, int Code) : Request(Session)
{
    public override bool MayNotify => true;

    /// <summary>Waits for the end of the connection, which can be some time after the reply.</summary>
    public override async Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side)
    {
        var reply = await ReadAsync(
            client.SendAsync(
                (OperationCode)Code,
                ToString(),
                writer => writer.WriteString(side.Full("~")),
                static (ref JuteReader _) => default(Nothing)),
            side,
            static (_, _) => { });
        await client.Ended.WaitAsync(Side.MaxEndTime);
        return reply;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"operation {Code}");
}
