using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>Closes the session. The next step opens a new one.</summary>
internal sealed record CloseRequest(int Session) : Request(Session)
{
    public override bool MayNotify => true;

    // The zxid in a silo's reply can be that of a later change.
    protected override bool IsWrite => false;

    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side) =>
        ReadAsync(client.CloseSessionAsync(), side, static (_, _) => { });

    public override async Task PlayAsync(Side side)
    {
        await base.PlayAsync(side);
        await side.ForgetAsync(Session);
    }

    public override string ToString() => "closeSession";
}
