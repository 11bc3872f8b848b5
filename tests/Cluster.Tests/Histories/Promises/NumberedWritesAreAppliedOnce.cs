using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>A numbered write is applied once, no matter how often and over which connections it is sent, and all its
/// acknowledgements are equal. The numbers of a session ascend in the log. An applied write is never rejected afterwards.
/// WasRefused is returned only after a later write of the session has been applied.</summary>
internal sealed class NumberedWritesAreAppliedOnce : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var attempts = new WriteAttempts(history);
        var done = history.Log.Entries.Where(entry => entry.Once.IsGiven).ToLookup(entry => entry.Header.SessionId);
        foreach (var write in attempts.Numbered)
        {
            var entries = attempts.EntriesOf(write.First());
            if (entries.Count > 1)
                yield return $"{entries.Count} entries of {write.First()}";
            foreach (string difference in DifferencesBetween([.. write.Where(attempt => attempt.IsAcknowledged)]))
                yield return difference;
            foreach (var rejected in write.Where(attempt => attempt is { IsRejected: true, Response.IsServiceError: false }))
            {
                if (WhyNotRejected(rejected, entries, done[write.Key.Session]) is { } reason)
                    yield return $"{reason}: {rejected}";
            }
        }
        foreach (string descent in done.SelectMany(Descents))
            yield return descent;
    }

    private static IEnumerable<string> DifferencesBetween(IReadOnlyList<Operation> acknowledged) => acknowledged.Skip(1)
        .Where(other => !LoggedWrite.ReportedBy(other).SequenceEqual(LoggedWrite.ReportedBy(acknowledged[0])))
        .Select(other => $"{acknowledged[0]} and {other} have different results");

    private static string? WhyNotRejected(Operation rejected, IEnumerable<LogEntry> entries, IEnumerable<LogEntry> ofSession)
    {
        long zxid = rejected.Response!.Zxid, number = rejected.Number!.Value.Number;
        // A write that was rejected by an earlier state can succeed when it is sent again.
        bool isOver = rejected.Response.Error == ErrorCode.WasRefused;
        if (entries.Any(entry => isOver || entry.Header.Zxid <= zxid))
            return "the write was applied";
        return isOver && !ofSession.Any(entry => entry.Once.Number > number && entry.Header.Zxid <= zxid)
            ? "no later write was applied"
            : null;
    }

    private static IEnumerable<string> Descents(IEnumerable<LogEntry> ofSession) => ofSession.Zip(ofSession.Skip(1))
        .Where(pair => pair.First.Once.Number >= pair.Second.Once.Number)
        .Select(pair => $"number {pair.Second.Once.Number} of session 0x{pair.Second.Header.SessionId:x} is committed at "
            + $"0x{pair.Second.Header.Zxid:x}, after {pair.First.Once.Number}");
}
