using System.Text;
using Coordination.Engine.Requests;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Auditing;
using Coordination.ZooKeeperFrontend.FourLetterWords;

namespace Coordination.Hosting.Activity;

/// <summary>Ends a session for an administrator, with the same log entry as an expiry. So any silo can write it, and the silo that
/// owns the session disconnects the client when it applies the entry.</summary>
internal sealed class SessionControl(
    Replica replica, LogTailReader tail, SiloWriter writer, ServerListings listings, OperatorAudit audit) : IControlHandler
{
    private const int MaxPaths = 500;
    private const int MaxPathBytes = 512 * 1024;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    public IEnumerable<ControlOperation> Operations => [new(OperationCode.EndSession, ControlAccess.Administrator, AnswerAsync)];

    public async Task<(ErrorCode Error, byte[] Response)> AnswerAsync(
        byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        long session;
        bool isDryRun;
        try
        {
            var body = new JuteReader(request);
            (session, isDryRun) = (body.ReadLong(), body.ReadBool());
        }
        catch (MalformedRecordException)
        {
            return (ErrorCode.MarshallingError, []);
        }
        (ErrorCode Error, byte[] Response) result =
            !caller.IsPermitted ? (ErrorCode.NoAuth, [])
            : session == caller.Session.SessionId ? (ErrorCode.BadArguments, [])
            : await EndAsync(session, isDryRun, caller.Session, cancellationToken);
        // The tool and the console begin with a dry run, so that is where they are rejected.
        if (!isDryRun || result.Error == ErrorCode.NoAuth)
        {
            bool? isSuccess = result.Error == ErrorCode.OperationTimeout ? null : result.Error == ErrorCode.Ok;
            audit.Write(AuditLine.OfSessionEnd(caller.Session, session, isSuccess));
        }
        return result;
    }

    private async Task<(ErrorCode, byte[])> EndAsync(
        long session, bool isDryRun, Caller caller, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_timeout);
        try
        {
            // The session, or its last lock, may be of another silo.
            await tail.SyncAsync(timeout.Token);
            await Task.Yield();
            if (ReadEphemerals(session, caller) is not { } ephemerals)
                return (ErrorCode.NoNode, []);
            if (isDryRun)
                return (ErrorCode.Ok, ephemerals.Encode());
            var reply = await writer.WriteAsync(Caller.Service, new CloseSessionOperation(session, null), timeout.Token);
            return reply switch
            {
                { IsUnknown: true } => (ErrorCode.OperationTimeout, []),
                { Error: ErrorCode.Ok } => (ErrorCode.Ok, ephemerals.Encode()),
                // Clients would take the errors of sessions and connections for their own.
                { Error: ErrorCode.SessionExpired } => (ErrorCode.NoNode, []),
                _ => (ErrorCode.SystemError, []),
            };
        }
        catch (Exception e) when (e is OperationCanceledException or LogUnavailableException or LogHistoryChangedException)
        {
            // Also when the silo stops, so that the attempt is audited.
            return (ErrorCode.OperationTimeout, []);
        }
    }

    private SessionEphemerals? ReadEphemerals(long session, Caller caller)
    {
        int count;
        using (replica.Lock.EnterRead())
        {
            if (!replica.State.Sessions.TryGetValue(session, out var open))
                return null;
            count = open.Ephemerals.Count;
        }
        var visible = new VisiblePaths(replica, "/", caller.Identities);
        var paths = new List<string>();
        int length = 0;
        foreach (string path in listings.EphemeralsOf(session).Where(visible.Contains))
        {
            if (paths.Count == MaxPaths || (length += Encoding.UTF8.GetByteCount(path)) > MaxPathBytes)
                break;
            paths.Add(path);
        }
        return new SessionEphemerals(Math.Max(count, paths.Count), paths);
    }
}
