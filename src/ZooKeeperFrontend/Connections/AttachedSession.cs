using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Protocol;
using Coordination.Server.Sessions;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>The session that a connection serves: one in the log, or a read-only one, which is not.</summary>
internal sealed class AttachedSession(
    Caller caller, ReadOnlySession? readOnly, SessionTracker tracker, SessionCalls sessions, ReadOnlySessions readOnlySessions)
{
    private readonly bool _needsCurrentState = readOnly is null or { IsOnFullDisk: true };

    /// <summary>The session's liveness; null before <see cref="TryBind"/>.</summary>
    public TrackedSession Tracked { get; private set; } = null!;

    public bool IsReadOnly => readOnly is not null;

    /// <summary>Why a read-only session cannot carry out an operation that it <see cref="Rejects"/>.</summary>
    public ErrorCode ReadOnlyError => readOnly!.Error;

    /// <summary>Makes a connection the one that serves the session.</summary>
    /// <returns>False if the session was closed, or attached to another connection, in the meantime.</returns>
    public bool TryBind(ISessionConnection connection)
    {
        if (readOnly is null)
        {
            Tracked = tracker.Bind(caller.SessionId, caller.AttachZxid, connection)!;
            Tracked?.Identities = caller.Identities;
            return Tracked is not null;
        }
        Tracked = readOnly.Tracked;
        readOnlySessions.Bind(readOnly, connection);
        return true;
    }

    /// <summary>Leaves the session open without a connection, until its timeout.</summary>
    public void Unbind(ISessionConnection connection)
    {
        if (readOnly is null)
            tracker.Unbind(Tracked, connection);
        else
            readOnlySessions.Unbind(readOnly, connection);
    }

    /// <summary>Whether the silo serves such sessions at the moment: read-only ones only while it cannot serve the
    /// others.</summary>
    public bool IsServed(long now) => tracker.MayServe(now) == _needsCurrentState;

    public bool Rejects(OperationCode operation) => readOnly is not null && readOnly.Rejects(operation);

    /// <summary>Closes the session for its client.</summary>
    /// <returns>Ok; SessionMoved if the client has attached it elsewhere; SystemError if the disk is full: the session then
    /// ends by its timeout.</returns>
    public async ValueTask<ErrorCode> CloseAsync()
    {
        if (readOnly is not null)
        {
            readOnlySessions.Close(readOnly);
            return ErrorCode.Ok;
        }
        try
        {
            await sessions.CloseAsync(caller.SessionId, caller.AttachZxid);
            return ErrorCode.Ok;
        }
        catch (ZnodeException e) when (e.Code is ErrorCode.SessionMoved or ErrorCode.SystemError)
        {
            return e.Code;
        }
    }

    public sealed class Factory(SessionTracker tracker, SessionCalls sessions, ReadOnlySessions readOnlySessions)
    {
        public AttachedSession Create(Caller caller, ReadOnlySession? readOnly) =>
            new(caller, readOnly, tracker, sessions, readOnlySessions);
    }
}
