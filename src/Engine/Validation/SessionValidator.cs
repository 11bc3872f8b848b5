using System.Security.Cryptography;
using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Checks that a caller's session is open and still attached to the caller's connection. Validates opening, attaching
/// and closing sessions.</summary>
internal sealed class SessionValidator(ValidationContext context, DeleteValidator deletes)
{
    private readonly InFlightChanges _changes = context.Changes;
    private readonly InFlightQuotas _quotas = context.Quotas;

    public ErrorCode CheckCaller(Caller caller)
    {
        if (caller.SessionId == 0)
            return ErrorCode.Ok;
        if (!_changes.TryGetSession(caller.SessionId, out var session))
            return ErrorCode.SessionExpired;
        return session.AttachZxid == caller.AttachZxid ? ErrorCode.Ok : ErrorCode.SessionMoved;
    }

    public ErrorCode Open(OpenSessionOperation open)
    {
        if (EphemeralType.IsReserved(open.SessionId))
            return ErrorCode.BadArguments;
        if (_changes.TryGetSession(open.SessionId, out _))
            return ErrorCode.NodeExists;
        _changes.SetSession(open.SessionId, new PendingSession(true, context.Zxid, open.Password, context.Zxid));
        context.Batch.WriteOpenSession(open.SessionId, open.Password, open.TimeoutMilliseconds, open.Silo);
        return ErrorCode.Ok;
    }

    public ErrorCode Attach(AttachSessionOperation attach)
    {
        // The same error for a wrong password and for an expired session, so that guessing reveals nothing.
        if (!_changes.TryGetSession(attach.SessionId, out var session)
            || !CryptographicOperations.FixedTimeEquals(session.Password.Span, attach.Password))
        {
            return ErrorCode.SessionExpired;
        }
        if (session.AttachZxid > attach.Seen)
            return ErrorCode.SessionMoved;
        _changes.SetSession(attach.SessionId, session with { AttachZxid = context.Zxid, Zxid = context.Zxid });
        context.Batch.WriteAttachSession(attach.SessionId, attach.TimeoutMilliseconds, attach.Silo);
        return ErrorCode.Ok;
    }

    public ErrorCode Close(CloseSessionOperation close, out bool isPartial)
    {
        isPartial = false;
        if (!_changes.TryGetSession(close.SessionId, out var session))
            return ErrorCode.SessionExpired;
        if (close.AttachZxid is { } expected && expected != session.AttachZxid)
            return ErrorCode.SessionMoved;
        var ephemerals = new EphemeralList(context.State, _changes, close.SessionId);
        // Only an earlier version or ZooKeeper lets a session grow this large.
        if (!context.HasRoomFor(ephemerals.MaxDeletionBytes) && !context.HasRoomFor(ephemerals.MeasureDeletions()))
        {
            deletes.DeleteSome(ephemerals);
            isPartial = true;
            return ErrorCode.Ok;
        }
        var mark = context.Batch.BeginCloseSession(close.SessionId);
        int count = 0;
        foreach (var ephemeral in ephemerals.ListPaths())
        {
            var path = ephemeral.Span;
            if (_quotas.AreAffectedBy(path) && _changes.TryGetZnode(path, out var znode))
                _quotas.Delete(path, znode.DataLength, context.Zxid);
            _changes.DeleteByClose(path, context.Zxid);
            context.Batch.WriteDelete(path);
            count++;
        }
        context.Batch.EndList(mark, count);
        _changes.CloseSession(close.SessionId, context.Zxid);
        return ErrorCode.Ok;
    }
}
