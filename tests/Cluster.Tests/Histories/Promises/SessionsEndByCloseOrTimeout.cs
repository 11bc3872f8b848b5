using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A session ends only if its client closes it, sends nothing during its timeout, or has seen a lost write. Servers
/// report a session as expired only if it has ended. The session of a client that has left expires.</summary>
internal sealed class SessionsEndByCloseOrTimeout : IPromise
{
    // The log has times in milliseconds of the wall clock, which may be adjusted during the run.
    private const double Rounding = 50;

    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var closed = history.Log.Entries.Where(entry => entry.Change.Kind == EntryKind.CloseSession)
            .ToLookup(entry => entry.Change.SessionId);
        foreach (var session in history.Sessions)
        {
            var closings = closed[session.Id].ToList();
            if (closings.Count == 0)
            {
                if (session.ExpirationReportedAt is { } reported)
                    yield return $"0x{session.Id:x} is open but was reported as expired at {reported:0} ms";
                if (session.IsAbandoned)
                    yield return $"0x{session.Id:x} is open but abandoned";
                continue;
            }
            double at = history.OfUnixTime(closings[0].Header.Time);
            if (!session.HasSeenLoss && !IsCloseRequested(session, at) && SilenceBefore(session, at) is var silence
                && silence < session.Timeout.TotalMilliseconds - Rounding)
            {
                yield return $"0x{session.Id:x}, closed at 0x{closings[0].Header.Zxid:x} ({at:0} ms): its client sent a message "
                    + $"{silence:0} ms before, and the timeout is {session.Timeout.TotalMilliseconds:0} ms";
            }
        }
    }

    private static bool IsCloseRequested(SessionHistory session, double at) =>
        session.Operations.Any(operation => operation.Request is CloseRequest && operation.SentAt <= at + Rounding);

    private static double SilenceBefore(SessionHistory session, double at) =>
        at - session.Contacts.Where(contact => contact.Received <= at).Select(contact => contact.Sent).DefaultIfEmpty(0).Max();
}
