using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories with invalid watch events, which the checker must detect.</summary>
public sealed class InvalidEventsTests
{
    private readonly HandwrittenRun _run = new();
    private readonly HandwrittenClient _watcher;
    private readonly HandwrittenClient _writer;

    public InvalidEventsTests()
    {
        _watcher = _run.Open("/a", "/a/b");
        _writer = _run.Open();
    }

    [Fact]
    public void Event_is_missing()
    {
        _watcher.Read(ReadKind.Data, "/a", watch: true);
        _writer.Do(new SetDataRequest("/a", "1"));
        _watcher.Read(ReadKind.Exists, "/");
        AssertViolates();
    }

    [Fact]
    public void Event_arrives_after_the_new_state()
    {
        _watcher.Read(ReadKind.Data, "/a", watch: true);
        long zxid = Set();
        _watcher.Read(ReadKind.Data, "/a");
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", zxid);
        AssertViolates();
    }

    [Fact]
    public void Event_arrives_twice()
    {
        _watcher.Read(ReadKind.Data, "/a", watch: true);
        long zxid = Set();
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", zxid);
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", zxid);
        AssertViolates();
    }

    [Fact]
    public void One_shot_watch_fires_again()
    {
        _watcher.Read(ReadKind.Data, "/a", watch: true);
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", Set());
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", Set());
        AssertViolates();
    }

    [Fact]
    public void Events_are_out_of_order()
    {
        _watcher.Read(ReadKind.Data, "/a", watch: true);
        _watcher.Read(ReadKind.Data, "/a/b", watch: true);
        long first = Set();
        long second = _writer.Do(new SetDataRequest("/a/b", "")).Response!.Zxid;
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a/b", second);
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", first);
        AssertViolates();
    }

    [Fact]
    public void Event_arrives_without_a_watch()
    {
        _watcher.Read(ReadKind.Data, "/a/b", watch: true);
        _watcher.Notify(WatchEventType.NodeDataChanged, "/a", Set());
        AssertViolates();
    }

    [Fact]
    public void Recursive_watch_misses_a_descendant()
    {
        _watcher.Watch("/a", AddWatchMode.PersistentRecursive);
        _writer.Do(new SetDataRequest("/a/b", ""));
        _watcher.Sync();
        AssertViolates();
    }

    [Fact]
    public void Restored_watch_does_not_report_a_missed_event()
    {
        long seen = _watcher.Read(ReadKind.Data, "/a", watch: true).Response!.Zxid;
        Set();
        _watcher.Reconnect();
        _watcher.SetWatches(seen, Watches("/a"));
        AssertViolates();
    }

    [Fact]
    public void Restored_watch_reports_an_event_that_was_not_missed()
    {
        long seen = _watcher.Read(ReadKind.Data, "/a", watch: true).Response!.Zxid;
        _watcher.Reconnect();
        _watcher.SetWatches(seen, Watches("/a"), new LoggedEvent(WatchEventType.NodeDataChanged, "/a"));
        AssertViolates();
    }

    [Fact]
    public void Restored_watch_does_not_fire()
    {
        long seen = _watcher.Read(ReadKind.Data, "/a", watch: true).Response!.Zxid;
        _watcher.Reconnect();
        _watcher.SetWatches(seen, Watches("/a"));
        Set();
        _watcher.Sync();
        AssertViolates();
    }

    private static WatchSet Watches(string path)
    {
        var watches = new WatchSet();
        watches.Data.Add(path);
        return watches;
    }

    private long Set() => _writer.Do(new SetDataRequest("/a", "1")).Response!.Zxid;

    private void AssertViolates() => _run.AssertViolates<EventsArriveOnceBeforeTheNewState>();
}
