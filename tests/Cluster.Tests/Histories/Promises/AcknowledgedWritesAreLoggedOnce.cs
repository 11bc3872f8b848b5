using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>An acknowledged write has exactly one log entry, with the zxid and the result in the response. A write without a
/// response has at most one. A numbered write may have been applied by an earlier attempt: then the entry's zxid is lower than that
/// of the response.</summary>
internal sealed class AcknowledgedWritesAreLoggedOnce : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var attempts = new WriteAttempts(history);
        foreach (var operation in history.Operations.Where(operation => operation.IsWrite && !operation.IsRejected))
        {
            var entries = attempts.EntriesOf(operation);
            if (entries.Count > 1)
                yield return $"{entries.Count} entries of {operation}";
            else if (operation.IsAcknowledged && entries.Count == 0)
                yield return $"lost: {operation}";
            else if (operation.IsAcknowledged && !MatchesResponse(entries[0].Header, operation))
                yield return $"committed at 0x{entries[0].Header.Zxid:x}: {operation}";
        }
        foreach (string difference in DifferencesFromResponses(history, attempts))
            yield return difference;
    }

    private static bool MatchesResponse(EntryHeader header, Operation operation) => header.Cxid == operation.Xid
        ? header.Zxid == operation.Response!.Zxid
        : header.Zxid <= operation.Response!.Zxid;

    private static IEnumerable<string> DifferencesFromResponses(RunHistory history, WriteAttempts attempts)
    {
        var byZxid = history.Operations.Where(operation => operation.IsAcknowledged)
            .SelectMany(operation => attempts.EntriesOf(operation).Select(entry => (entry.Header.Zxid, operation)))
            .ToLookup(written => written.Zxid, written => written.operation);
        var replay = new LogReplay(history.Log);
        while (replay.TryApply(out var entry))
        {
            foreach (var operation in byZxid[entry.Header.Zxid])
            {
                if (LoggedWrite.DifferenceFromResponse(operation, replay.Results) is { } difference)
                    yield return $"{difference}: {operation}";
            }
        }
    }
}
