using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>The events that each successful setWatches has to deliver before its response: those that its watches missed.</summary>
internal sealed class MissedEvents
{
    private readonly Dictionary<Operation, IReadOnlyList<LoggedEvent>> _missed = [];

    public MissedEvents(RunHistory history)
    {
        var replay = new LogReplay(history.Log);
        var renewals = history.Operations
            .Where(operation => operation is { Request: SetWatchesRequest, Response.IsServiceError: false });
        foreach (var renewal in renewals.OrderBy(operation => operation.Response!.Zxid))
        {
            replay.AdvanceTo(renewal.Response!.Zxid);
            _missed.Add(renewal, [.. MissedBy((SetWatchesRequest)renewal.Request, replay.State)]);
        }
    }

    /// <summary>The missed events of a successful setWatches.</summary>
    public IReadOnlyList<LoggedEvent> this[Operation renewal] => _missed[renewal];

    private static IEnumerable<LoggedEvent> MissedBy(SetWatchesRequest renewal, CoordinationState state)
    {
        foreach (string path in renewal.Watches.Data)
        {
            if (state.Find(path) is not { } znode)
                yield return new LoggedEvent(WatchEventType.NodeDeleted, path);
            else if (znode.Stat.Mzxid > renewal.RelativeZxid)
                yield return new LoggedEvent(WatchEventType.NodeDataChanged, path);
        }
        foreach (string path in renewal.Watches.Exists)
        {
            if (state.Find(path) is not null)
                yield return new LoggedEvent(WatchEventType.NodeCreated, path);
        }
        foreach (string path in renewal.Watches.Children)
        {
            if (state.Find(path) is not { } znode)
                yield return new LoggedEvent(WatchEventType.NodeDeleted, path);
            else if (znode.Stat.Pzxid > renewal.RelativeZxid)
                yield return new LoggedEvent(WatchEventType.NodeChildrenChanged, path);
        }
    }
}
