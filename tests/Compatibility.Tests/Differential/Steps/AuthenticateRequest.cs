using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

internal sealed record AuthenticateRequest(int Session, string Scheme, string? Credentials) : Request(Session)
{
    public override bool MayNotify => true;

    protected override bool IsWrite => false;

    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side) =>
        ReadAsync(client.AuthenticateAsync(Scheme, Credentials), side, static (_, _) => { });

    public override string ToString() => $"auth {Scheme} {Credentials ?? "null"}";
}
