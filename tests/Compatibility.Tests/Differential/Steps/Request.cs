using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A step with a single request.</summary>
internal abstract record Request(int Session) : Step(Session)
{
    /// <summary>Whether a successful reply has the zxid of the request's own change.</summary>
    protected virtual bool IsWrite => true;

    public override bool MayNotify => IsWrite;

    /// <summary>Sends the request, and returns the reply when it arrives.</summary>
    public abstract Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side);

    public override async Task PlayAsync(Side side)
    {
        if (await side.GetConnectionAsync(Session) is { } client)
            await side.AddReplyAsync(Session, client, ToString(), SendAsync(client, side));
    }

    protected async Task<ReceivedReply> ReadAsync<T>(Task<Reply<T>> pending, Side side, Action<Content, T> describe)
    {
        var reply = await pending;
        var content = new Content();
        if (reply.IsOk)
        {
            if (IsWrite)
                content.AddZxid("zxid", reply.Zxid);

            describe(content, reply.Value);
            if (reply.Zxid < content.Zxids.DefaultIfEmpty().Max())
                content.Add($"in a reply of the earlier zxid 0x{reply.Zxid:x}");
        }

        return new ReceivedReply(reply.Arrival, reply.Error, content)
        {
            WriteZxid = reply.IsOk && IsWrite ? reply.Zxid : null,
        };
    }
}
