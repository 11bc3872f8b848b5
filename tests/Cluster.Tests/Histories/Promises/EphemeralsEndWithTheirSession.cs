using System.Text;
using Coordination.Cluster.Tests.Histories.Checking;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Engine;
using Coordination.Engine.Log;

namespace Coordination.Cluster.Tests.Histories.Promises;

/// <summary>An ephemeral is created while its session is open. The entry that closes the session deletes all its ephemerals. A
/// session has no entries while it is not open.</summary>
internal sealed class EphemeralsEndWithTheirSession : IPromise
{
    public IEnumerable<string> FindViolations(RunHistory history)
    {
        var replay = new LogReplay(history.Log);
        for (; replay.TryPeek(out var entry); replay.TryApply(out _))
        {
            long session = entry.Header.SessionId;
            if (session != 0 && !replay.State.Sessions.ContainsKey(session))
                yield return $"session 0x{session:x} is not open at 0x{entry.Header.Zxid:x}";
            if (entry.Change.Kind == EntryKind.CloseSession && Difference(replay.State, entry) is { } difference)
                yield return $"session 0x{entry.Change.SessionId:x}, closed at 0x{entry.Header.Zxid:x}: {difference}";
        }
    }

    private static string? Difference(CoordinationState state, LogEntry closing)
    {
        if (!state.Sessions.TryGetValue(closing.Change.SessionId, out var session))
            return "it was not open";
        var owned = session.Ephemerals.Select(znode => Encoding.UTF8.GetString(znode.GetPath())).ToHashSet();
        var deleted = closing.Change.Items.Select(item => Encoding.UTF8.GetString(item.Path.Span)).ToHashSet();
        if (owned.Except(deleted).FirstOrDefault() is { } left)
            return $"{left} outlives the session";
        return deleted.Except(owned).FirstOrDefault() is { } other ? $"{other} was not an ephemeral of the session" : null;
    }
}
