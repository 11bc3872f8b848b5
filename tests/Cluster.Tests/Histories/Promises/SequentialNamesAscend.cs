using System.Globalization;
using System.Text;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>The suffixes of sequential znodes are unique under their parent. They ascend in the order of the log, and in the order
/// of time for creates that are not concurrent.</summary>
internal sealed class SequentialNamesAscend : IPromise
{
    private const int SuffixLength = 10;

    public IEnumerable<string> FindViolations(RunHistory history) => InTheLog(history).Concat(InTime(history));

    private static IEnumerable<string> InTheLog(RunHistory history)
    {
        var requests = history.Operations.Where(operation => operation.Request is CreateRequest { IsSequential: true })
            .ToLookup(operation => (operation.Session.Id, operation.Xid));
        // The suffixes begin again when a parent is deleted and created again.
        var last = new Dictionary<(string Parent, long Czxid), int>();
        var replay = new LogReplay(history.Log);
        for (; replay.TryPeek(out var entry); replay.TryApply(out _))
        {
            if (entry.Change.Kind != EntryKind.Create || !requests[(entry.Header.SessionId, entry.Header.Cxid)].Any())
                continue;
            string path = Encoding.UTF8.GetString(entry.Change.Path.Span);
            string parent = Paths.ParentOf(path);
            var key = (parent, replay.State.Find(parent)!.Stat.Czxid);
            int suffix = SuffixOf(path);
            if (last.TryGetValue(key, out int before) && before >= suffix)
                yield return $"{path} at 0x{entry.Header.Zxid:x} follows {before}";
            last[key] = suffix;
        }
    }

    private static IEnumerable<string> InTime(RunHistory history)
    {
        var attempts = new WriteAttempts(history);
        var created = history.Operations
            .Where(operation => operation is { IsAcknowledged: true, Request: CreateRequest { IsSequential: true } });
        foreach (var siblings in created.GroupBy(operation => Paths.ParentOf(operation.Response!.Path!)))
        {
            if (IsCreatedAgain(history, siblings.Key))
                continue;
            var completed = new Queue<Operation>(siblings.OrderBy(operation => operation.CompletedAt));
            int highest = -1;
            // A numbered create may have been applied by its first attempt.
            foreach (var (operation, sentAt) in siblings
                .Select(operation => (operation, At: attempts.Of(operation).Min(attempt => attempt.SentAt)))
                .OrderBy(request => request.At))
            {
                while (completed.Peek().CompletedAt < sentAt)
                    highest = Math.Max(highest, SuffixOf(completed.Dequeue().Response!.Path!));
                if (SuffixOf(operation.Response!.Path!) <= highest)
                    yield return $"{highest} was already assigned: {operation}";
            }
        }
    }

    private static bool IsCreatedAgain(RunHistory history, string path) =>
        history.Log.Entries.Count(entry => LoggedEvent.Of(entry).Contains(
            new LoggedEvent(Coordination.Testing.RawProtocol.WatchEventType.NodeCreated, path))) > 1;

    private static int SuffixOf(string path) => int.Parse(path.AsSpan(path.Length - SuffixLength), CultureInfo.InvariantCulture);
}
