using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Checking;

/// <summary>Replays the frames of a connection and tracks which events are due at each of them.</summary>
internal sealed class WatchedConnection(ConnectionHistory connection, LoggedEventIndex loggedEvents, MissedEvents missedEvents)
{
    private readonly List<(long Zxid, LoggedEvent LoggedEvent)> _due = [];
    private readonly List<LoggedEvent> _caughtUp = [];
    private WatchSet _watches = new();
    private long _shown;

    public IEnumerable<string> FindViolations()
    {
        foreach (var (completed, watchEvent) in connection.Frames())
        {
            if (watchEvent is not null)
            {
                if (Take(watchEvent) is { } unexpected)
                    yield return $"{unexpected}: {watchEvent}, session 0x{connection.Session.Id:x} connection {connection.Number}";
                continue;
            }
            // The session may end before its last events are delivered.
            if (completed!.Response!.IsServiceError || completed.Request is CloseRequest)
                continue;
            Show(completed.Response.Zxid);
            foreach (var (zxid, loggedEvent) in _due)
                yield return $"{loggedEvent} of 0x{zxid:x} did not arrive before {completed}";
            _due.Clear();
            if (completed.Request is SetWatchesRequest && Difference(missedEvents[completed]) is { } difference)
                yield return $"{difference}: {completed}";
            Set(completed);
        }
    }

    private string? Take(ReceivedEvent watchEvent)
    {
        var loggedEvent = new LoggedEvent(watchEvent.Type, watchEvent.Path);
        if (watchEvent.Zxid < 0)
        {
            _caughtUp.Add(loggedEvent);
            return null;
        }
        Show(watchEvent.Zxid);
        if (_due.Count > 0 && _due[0].Zxid < watchEvent.Zxid)
        {
            var (zxid, missing) = _due[0];
            _due.RemoveAll(due => due.Zxid < watchEvent.Zxid);
            return $"{missing} of 0x{zxid:x} did not arrive before";
        }
        // The events of one entry can arrive in any order.
        return _due.Remove((watchEvent.Zxid, loggedEvent)) ? null : "unexpected event";
    }

    private void Show(long zxid)
    {
        if (zxid <= _shown)
            return;
        if (!_watches.IsEmpty)
        {
            foreach (var (at, loggedEvent) in loggedEvents.Between(_shown, zxid))
            {
                if (!IsWatched(loggedEvent))
                    continue;
                _due.Add((at, loggedEvent));
                _watches.RemoveTriggered(loggedEvent.Type, loggedEvent.Path);
            }
        }
        _shown = zxid;
    }

    private bool IsWatched(LoggedEvent loggedEvent)
    {
        string path = loggedEvent.Path;
        if (_watches.Persistent.Contains(path))
            return true;
        if (loggedEvent.Type == WatchEventType.NodeChildrenChanged)
            return _watches.Children.Contains(path);
        return _watches.Data.Contains(path) || _watches.Exists.Contains(path)
            || (loggedEvent.Type == WatchEventType.NodeDeleted && _watches.Children.Contains(path))
            || _watches.Recursive.Any(root => Paths.IsAtOrBelow(path, root));
    }

    private string? Difference(IReadOnlyList<LoggedEvent> missed)
    {
        foreach (var loggedEvent in missed)
        {
            if (!_caughtUp.Remove(loggedEvent))
                return $"the missed event {loggedEvent} did not arrive";
        }
        return _caughtUp.Count > 0 ? $"{_caughtUp[0]} arrived but was not missed" : null;
    }

    private void Set(Operation completed)
    {
        switch (completed.Request)
        {
            case ReadRequest { Watch: true } read:
                _watches.Set(read.Kind, read.Path, completed.Response!.Error);
                break;
            case AddWatchRequest added when completed.Response!.Error == ErrorCode.Ok:
                _watches.Set(added.Mode, added.Path);
                break;
            case SetWatchesRequest renewal:
                _watches = renewal.Watches.Copy();
                foreach (var loggedEvent in missedEvents[completed])
                    _watches.RemoveTriggered(loggedEvent.Type, loggedEvent.Path);
                break;
        }
    }
}
