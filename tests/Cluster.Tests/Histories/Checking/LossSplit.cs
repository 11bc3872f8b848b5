using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>Splits a history with a loss into two histories, each of which has to match a single log.</summary>
internal static class LossSplit
{
    private delegate bool Keeps(long arrival, double at);

    /// <summary>Returns all responses before the replacement of the database. The lost log has to contain them all.</summary>
    public static RunHistory Before(RunHistory run, Loss loss)
    {
        var sessions = new List<SessionHistory>();
        foreach (var session in run.Sessions.Where(session => session.Connections[0].OpenedAt < loss.ReplacedAt))
        {
            var before = new SessionHistory(session.Id, session.Timeout);
            if (session.ExpirationReportedAt < loss.ReplacedAt)
                before.ExpirationReportedAt = session.ExpirationReportedAt;
            foreach (var connection in session.Connections.Where(connection => connection.OpenedAt < loss.ReplacedAt))
                Copy(connection, before, (_, at) => at < loss.ReplacedAt, operation => operation.SentAt < loss.ReplacedAt);
            sessions.Add(before);
        }
        return new RunHistory(run, sessions, loss.Log);
    }

    /// <summary>Returns the history without the responses that contain lost writes. The outcome of their requests is
    /// unknown.</summary>
    public static RunHistory After(RunHistory run, Loss loss)
    {
        var opened = loss.SessionsOf(EntryKind.OpenSession);
        var closed = loss.SessionsOf(EntryKind.CloseSession);
        var sessions = new List<SessionHistory>();
        foreach (var session in run.Sessions.Where(session => !opened.Contains(session.Id)))
        {
            // A session whose close was lost is open again, and its client does not know.
            var after = new SessionHistory(session.Id, session.Timeout)
            {
                ExpirationReportedAt = session.ExpirationReportedAt < loss.ReplacedAt ? null : session.ExpirationReportedAt,
                IsAbandoned = session.IsAbandoned || closed.Contains(session.Id),
                HasSeenLoss = session.Connections.Any(connection => FirstLost(connection, loss) is not null),
            };
            foreach (var connection in session.Connections)
            {
                long firstLost = FirstLost(connection, loss) ?? long.MaxValue;
                Copy(connection, after, (arrival, _) => arrival < firstLost, _ => true);
            }
            sessions.Add(after);
        }
        return new RunHistory(run, sessions, run.Log);
    }

    /// <summary>Returns the arrival of the first frame with lost data. All later frames of the connection are from the lost state,
    /// too.</summary>
    public static long? FirstLost(ConnectionHistory connection, Loss loss)
    {
        foreach (var (completed, watchEvent) in connection.Frames())
        {
            if (completed is { Response.IsServiceError: false } && completed.CompletedAt < loss.ReplacedAt
                && loss.IsLost(completed.Response.Zxid))
            {
                return completed.Response.Arrival;
            }
            if (watchEvent is not null && watchEvent.At < loss.ReplacedAt && loss.IsLost(watchEvent.Zxid))
                return watchEvent.Arrival;
        }
        return null;
    }

    private static void Copy(ConnectionHistory connection, SessionHistory to, Keeps keeps, Func<Operation, bool> isIn)
    {
        var copy = new ConnectionHistory(to, to.Connections.Count, connection.Server);
        foreach (var operation in connection.Operations.Where(isIn))
        {
            var copied = new Operation(copy, operation.Xid, operation.Request, operation.SentAt) { Number = operation.Number };
            if (operation.Response is { } response && keeps(response.Arrival, operation.CompletedAt))
                copied.Complete(response, operation.CompletedAt);
            copy.Operations.Add(copied);
        }
        copy.Events.AddRange(connection.Events.Where(watchEvent => keeps(watchEvent.Arrival, watchEvent.At)));
        foreach (var ping in connection.Pings)
            copy.Pings.Enqueue(ping);
        to.Connections.Add(copy);
    }
}
