using System.Text;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Clients;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>Each entry of a session matches a request of its client. The service itself only opens, attaches and closes sessions,
/// begins epochs, updates the configuration, the extensions and the tables of Orleans, and deletes unused containers and expired
/// znodes.</summary>
internal sealed class EntriesMatchRequests : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var requests = history.Operations.Where(operation => operation.IsWrite)
            .ToLookup(operation => (operation.Session.Id, operation.Xid));
        var sessions = history.Sessions.Select(static session => session.Id).ToHashSet();
        var replay = new LogReplay(history.Log);
        for (; replay.TryPeek(out var entry); replay.TryApply(out _))
        {
            var header = entry.Header;
            if (history.HasOtherClients && !sessions.Contains(header.SessionId) && !IsInRecordedTree(entry.Change))
                continue;
            if (header.SessionId == 0)
            {
                if (!IsForTheServiceToDo(entry, replay.State))
                    yield return $"{entry.Change.Kind} without a session at 0x{header.Zxid:x}";
                continue;
            }
            var operation = requests[(header.SessionId, header.Cxid)].FirstOrDefault();
            if (operation is null)
                yield return $"session 0x{header.SessionId:x} did not send xid {header.Cxid} of 0x{header.Zxid:x}";
            else if (entry.Once.Number != (operation.Number?.Number ?? 0))
                yield return $"0x{header.Zxid:x} has the number {entry.Once.Number}: {operation}";
            else if (LoggedWrite.DifferenceFromRequest(entry, operation) is { } difference)
                yield return $"0x{header.Zxid:x}: {difference}: {operation}";
        }
    }

    private static bool IsForTheServiceToDo(LogEntry entry, CoordinationState before) => entry.Change.Kind switch
    {
        _ when IsForOrleans(entry.Change) => true,
        EntryKind.SetData => entry.Change.Path.Span.SequenceEqual("/zookeeper/config"u8)
            || entry.Change.Path.Span.SequenceEqual("/zookeeper/extensions"u8),
        EntryKind.Delete => before.Tree.Find(entry.Change.Path.Span) is { ChildCount: 0 } znode && IsOver(znode, entry.Header.Time),
        EntryKind.Create or EntryKind.SetAcl or EntryKind.Multi => false,
        _ => true,
    };

    private static bool IsInRecordedTree(Change change) => change.Kind == EntryKind.Multi
        ? change.Items.Any(IsInRecordedTree)
        : Paths.IsAtOrBelow(Encoding.UTF8.GetString(change.Path.Span), RequestSource.Root);

    private static bool IsForOrleans(Change change) => change.Kind == EntryKind.Multi
        ? change.Items.Count > 0 && change.Items.All(IsForOrleans)
        : change.Path.Span.StartsWith("/zookeeper/orleans"u8);

    // A container is deleted only after its last child.
    private static bool IsOver(Znode znode, long time) => znode.Owner == EphemeralType.Container
        ? znode.Stat.Cversion > 0
        : EphemeralType.IsTimeToLive(znode.Owner) && time > znode.Stat.Mtime + EphemeralType.TimeToLiveOf(znode.Owner);
}
