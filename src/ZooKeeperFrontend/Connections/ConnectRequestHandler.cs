using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Sessions;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Serving;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Handles connect requests: opens a session, or attaches the client's session, and serves it.</summary>
internal sealed class ConnectRequestHandler(
    Replica replica, LogTailReader tail, SessionCalls sessions, SessionIds sessionIds, ReadOnlySessions readOnlySessions,
    ServingState serving, ConnectionThrottle throttle, ClientConnectionFactory connections, FrontendOptions options,
    ConnectRejections rejections, ServerStatistics statistics, FrontendLog log, SharedCapacity capacity, LostSessions lost)
{
    /// <summary>Runs until the connection ends, or the silo stops.</summary>
    public async Task HandleAsync(ConnectingClient client, CancellationToken stopping)
    {
        statistics.ConnectRequests.Count();
        if (!throttle.TryTake())
        {
            statistics.RejectedConnections.Count();
            log.Closing(client.Remote, "too many sessions are being opened; the connection throttle rejects this one");
            return;
        }
        // After the session's expiry, its client must learn of that.
        if (capacity.Restrictions.IsBlocked(client.Request.SessionId) && IsOpen(client.Request.SessionId))
        {
            statistics.RejectedConnections.Count();
            return;
        }
        switch (serving.Mode)
        {
            case ServingMode.ReadWrite when !rejections.Rejects(client.Request.SessionId, client.Remote):
                await ServeAsync(client, stopping);
                break;
            case ServingMode.ReadOnly when client.Request.ReadOnly is true && !IsAhead(client):
                await ServeReadOnlyAsync(client, stopping);
                break;
        }
    }

    private async Task ServeAsync(ConnectingClient client, CancellationToken stopping)
    {
        if (client.Request.LastZxidSeen > replica.LastZxid)
            await CatchUpAsync();
        if (tail.IsShared && IsAhead(client))
            return;
        bool isDataReplaced = client.Request.LastZxidSeen > replica.LastZxid;
        if (isDataReplaced)
            log.DataReplaced(client.Remote, client.Request.LastZxidSeen, replica.LastZxid);
        SessionTicket? ticket = null;
        try
        {
            if (readOnlySessions.IsWaitingForLog(client.Request.SessionId))
            {
                await ServeReadOnlyAsync(client, stopping);
                return;
            }
            // After the restore of a backup, a session with the client's id is an older state of it, and must not be attached. Some
            // clients, such as kazoo, also send the old zxid when they ask for a new session.
            if (!isDataReplaced || client.Request.SessionId == 0)
                ticket = await AttachAsync(client, stopping);
        }
        catch (ZnodeException e) when (e.Code == ErrorCode.SystemError && readOnlySessions.CanWaitForLog)
        {
            // The disk is full.
            await ServeReadOnlyAsync(client, stopping);
            return;
        }
        await using var outbox = client.CreateOutbox(replica, capacity);
        if (ticket is null)
        {
            client.RejectSession(outbox, isReadOnly: false);
            return;
        }
        await using var lifetime = connections.Create(client, outbox, ticket.SessionId, ticket.AttachZxid);
        if (!lifetime.TryBind())
        {
            // If the session is still open, another connection has attached it, possibly an older one of the same client, which
            // then tries again.
            if (!IsOpen(ticket.SessionId))
                client.RejectSession(outbox, isReadOnly: false);
            return;
        }
        if (client.Request.SessionId != 0)
            statistics.Reattachments.Count();
        log.Attached(client.Remote, ticket.SessionId, ticket.TimeoutMilliseconds);
        await lifetime.RunAsync(
            new(ticket.TimeoutMilliseconds, ticket.SessionId, ticket.Password, client.ReadOnlyField(false)), stopping);
    }

    // Serves a session that is not in the log.
    private async Task ServeReadOnlyAsync(ConnectingClient client, CancellationToken stopping)
    {
        if (!readOnlySessions.TryAttach(client.Request, out var session))
            return;
        // Clients look for another server if the server reports a read-only session. A standalone silo has no other.
        bool isReadOnly = session is null ? !readOnlySessions.CanWaitForLog : !session.IsOnFullDisk;
        await using var outbox = client.CreateOutbox(replica, capacity);
        if (session is null)
        {
            client.RejectSession(outbox, isReadOnly);
            return;
        }
        var tracked = session.Tracked;
        await using var lifetime = connections.Create(client, outbox, tracked.Id, attachZxid: 0, session);
        lifetime.TryBind();
        log.AttachedReadOnly(client.Remote, tracked.Id, tracked.TimeoutMilliseconds);
        await lifetime.RunAsync(
            new(tracked.TimeoutMilliseconds, tracked.Id, session.Password, client.ReadOnlyField(isReadOnly)), stopping);
    }

    private bool IsAhead(ConnectingClient client)
    {
        long last = replica.LastZxid;
        if (client.Request.LastZxidSeen <= last)
            return false;
        log.ClientAhead(client.Remote, client.Request.LastZxidSeen, last);
        return true;
    }

    // The client may have been connected to a silo that has applied more of the log.
    private async Task CatchUpAsync()
    {
        using var timeout = new CancellationTokenSource(options.ConnectTimeout);
        try
        {
            await tail.SyncAsync(timeout.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or LogUnavailableException)
        {
            // The connection is closed, and the client tries again.
        }
    }

    // Returns null if the session does not exist, or if the password is wrong.
    private async Task<SessionTicket?> AttachAsync(ConnectingClient client, CancellationToken stopping)
    {
        var (request, closed) = (client.Request, client.Connection.ConnectionClosed);
        var opening = new SessionOpening(request.TimeoutMilliseconds, replica.Identity);
        if (request.SessionId != 0)
        {
            await lost.CatchUpAndCheckAsync(request.SessionId, request.Password, request.LastZxidSeen);
            return await sessions.AttachAsync(request.SessionId, request.Password, opening, request.LastZxidSeen, closed);
        }
        var identities = client.GetIdentities(options.Authentication).Concat(client.Peer).ToArray();
        string principal = Principal.Of(identities);
        // It may be the superuser, who has not logged in yet. Otherwise it reconnects in a loop, and leaves a session each time.
        if (capacity.Restrictions.Find(identities, client.Remote) is { Pacer: null })
            await Task.Delay(TimeSpan.FromMilliseconds(500), capacity.Time, stopping);
        // The end of the input does not cancel: a client may close its side after its last request, and still read the responses.
        return await capacity.NewSessions.OpenAsync(
            principal, () => sessions.OpenAsync(sessionIds.Next(), opening), options.ConnectTimeout, stopping);
    }

    private bool IsOpen(long sessionId)
    {
        using (replica.Lock.EnterRead())
            return replica.State.Sessions.ContainsKey(sessionId);
    }
}
