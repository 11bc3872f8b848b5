using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;

namespace Coordination.ZooKeeperFrontend.Control;

/// <summary>Signs the attachment and the identities of a connection, so that its client can also call the grains.</summary>
/// <remarks>The response is <c>long session, buffer password, int timeout, long attachZxid, vector identities</c>. A socket gets
/// none, because the identity of its address would then be valid from everywhere.</remarks>
internal sealed class TicketControl(Replica replica, SessionTracker tracker, TicketSigner signer) : IControlHandler
{
    public IEnumerable<ControlOperation> Operations =>
        [new(OperationCode.Ticket, ControlAccess.OrleansClient, (_, caller, _) => Task.FromResult(Answer(caller)))];

    private (ErrorCode, byte[]) Answer(ControlCaller caller)
    {
        if (!caller.IsPermitted)
            return (ErrorCode.NoAuth, []);
        var (id, attachZxid, identities) = caller.Session;
        byte[] password;
        int timeout;
        using (replica.Lock.EnterRead())
        {
            if (!replica.State.Sessions.TryGetValue(id, out var session) || session.AttachZxid != attachZxid)
                return (session is null ? ErrorCode.SessionExpired : ErrorCode.SessionMoved, []);
            (password, timeout) = (session.Password.ToArray(), session.TimeoutMilliseconds);
            // Without the login of this attachment, the ticket would outlast its password.
            if (tracker.Find(id) is not { } tracked || tracked.AttachZxid != attachZxid)
                return (ErrorCode.SessionMoved, []);
            if (tracked.PasswordName is { } name)
                identities = [.. identities, new Identity(TicketPasswords.Scheme, name)];
        }
        using var buffer = new JuteBuffer();
        buffer.WriteLong(id);
        buffer.WriteBuffer(password);
        buffer.WriteInt(timeout);
        buffer.WriteLong(attachZxid);
        var signed = signer.Sign(id, password, attachZxid, identities);
        buffer.WriteInt(signed.Length);
        foreach (var identity in signed)
        {
            buffer.WriteString(identity.Scheme);
            buffer.WriteString(identity.Id);
        }
        return (ErrorCode.Ok, buffer.WrittenSpan.ToArray());
    }
}
