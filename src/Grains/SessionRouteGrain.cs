using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Server;
using Coordination.Server.Sessions;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <inheritdoc cref="ISessionRouteGrain"/>
[StatelessWorker(1), CollectionAgeLimit(Minutes = 2)]
internal sealed class SessionRouteGrain(
    SessionWriter writer, SessionBackstop backstop, TicketVerifier verifier, Replica replica, SessionCallRoom room,
    LostSessions lost)
    : Grain, ISessionRouteGrain, IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) =>
        SessionCallRoom.IsWrite(context) ? room.InvokeAsync(context, context.Invoke) : context.Invoke();

    public async Task<long?> PingAsync(SessionTicket ticket)
    {
        verifier.ThrowIfBlocked(ticket.SessionId);
        await lost.ExpireIfAffectedAsync(ticket.SessionId, ticket.Password, ticket.Seen);
        if (backstop.FindOwned(ticket.SessionId, ticket.AttachZxid) is not { } session || !await IsProvedAsync(ticket)
            || verifier.IsPasswordRemoved(session))
        {
            return Math.Max(replica.LastZxid, ticket.AttachZxid);
        }
        backstop.Touch(session);
        return null;
    }

    public async Task<SessionTicket?> AttachAsync(long sessionId, byte[] password, SessionOpening opening)
    {
        verifier.ThrowIfBlocked(sessionId);
        await lost.CatchUpAndCheckAsync(sessionId, password, SeenZxid.Received);
        return await writer.AttachAsync(sessionId, password, opening);
    }

    public async Task CloseAsync(SessionTicket ticket)
    {
        string session = $"session 0x{ticket.SessionId:x}";
        if (!await IsProvedAsync(ticket))
            throw new ZnodeException(ErrorCode.AuthFailed, session, "the ticket does not belong to this session");
        if (!await writer.CloseAsync(ticket.SessionId, ticket.AttachZxid))
            throw new ZnodeException(ErrorCode.SessionMoved, session);
    }

    private ValueTask<bool> IsProvedAsync(SessionTicket ticket) =>
        verifier.IsProvedAsync(ticket.SessionId, ticket.AttachZxid, ticket.Password);
}
