using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Valid histories, in which the checker must not find a violation.</summary>
public sealed class ValidHistoryTests
{
    private readonly HandwrittenRun _run = new();

    [Fact]
    public void Writes_and_reads_of_two_clients()
    {
        var one = _run.Open("/a", "/q");
        var two = _run.Open();
        one.Do(new SetDataRequest("/a", "1", Version: 0));
        two.Reject(new SetDataRequest("/a", "2", Version: 0), ErrorCode.BadVersion);
        two.Do(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        one.Do(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        one.Reject(new DeleteRequest("/q"), ErrorCode.NotEmpty);
        two.Do(new MultiRequest(new CheckRequest("/a", 1), new SetDataRequest("/a", "3"), new DeleteRequest("/a")));
        one.Reject(new DeleteRequest("/a"), ErrorCode.NoNode);
        one.Read(ReadKind.Children, "/q");
        one.Read(ReadKind.Data, "/a");
        two.Sync();
        _run.AssertValid();
    }

    [Fact]
    public void Writes_without_permission_are_rejected()
    {
        var client = _run.Open("/a", "/a/b");
        client.Do(new SetAclRequest("/a", Permissions.Read | Permissions.Admin, Version: 0));
        client.Reject(new SetAclRequest("/a", Permissions.All, Version: 0), ErrorCode.BadVersion);
        client.Reject(new SetDataRequest("/a", "1"), ErrorCode.NoAuth);
        client.Reject(new CreateRequest("/a/c", ""), ErrorCode.NoAuth);
        client.Reject(new DeleteRequest("/a/b"), ErrorCode.NoAuth);
        client.Do(new SetDataRequest("/a/b", "1"));
        client.ReadAcl("/a", new AclEntry(Permissions.Read | Permissions.Admin, "world", "anyone"));
        client.MultiRead((ReadKind.Data, "/a"), (ReadKind.Children, "/a"), (ReadKind.Data, "/none"));
        _run.AssertValid();
    }

    [Fact]
    public void Unused_containers_and_expired_znodes_are_deleted()
    {
        var client = _run.Open();
        client.Do(new CreateRequest("/c", "", CreateMode.Container));
        client.Do(new CreateRequest("/c/d", ""));
        client.Do(new DeleteRequest("/c/d"));
        client.Do(new CreateRequest("/t", "", CreateMode.PersistentWithTtl) { TimeToLive = 1000 });
        _run.Wait(TimeSpan.FromSeconds(2));
        _run.Append(0, 0, batch => batch.WriteDelete("/c"u8));
        _run.Append(0, 0, batch => batch.WriteDelete("/t"u8));
        _run.AssertValid();
    }

    [Fact]
    public void Multi_fails_at_its_third_part()
    {
        var client = _run.Open("/a");
        var multi = client.Send(new MultiRequest(
            new CreateRequest("/b", ""), new CreateRequest("/b/c", "", CreateMode.Ephemeral), new CreateRequest("/a", ""),
            new DeleteRequest("/b")));
        client.Respond(multi, new Response(ErrorCode.Ok, _run.LastZxid, 0)
        {
            Results =
            [
                new MultiResult(OperationCode.Error, ErrorCode.Ok), new MultiResult(OperationCode.Error, ErrorCode.Ok),
                new MultiResult(OperationCode.Error, ErrorCode.NodeExists),
                new MultiResult(OperationCode.Error, ErrorCode.RuntimeInconsistency),
            ],
        });
        _run.AssertValid();
    }

    [Fact]
    public void Writes_without_a_response_may_be_committed()
    {
        var client = _run.Open("/a");
        client.Log(client.Send(new SetDataRequest("/a", "1")));
        client.Send(new SetDataRequest("/a", "2"));
        client.Reconnect();
        client.Read(ReadKind.Data, "/a");
        _run.AssertValid();
    }

    [Fact]
    public void Repeated_numbered_writes_are_applied_once()
    {
        var client = _run.Open("/a");
        var create = new CreateRequest("/a/s-", "", CreateMode.PersistentSequential);
        var first = client.Send(create, 1);
        client.Log(first);
        client.Acknowledge(first);
        var lost = client.Send(create, 2);
        var rejected = client.Send(new DeleteRequest("/b"), 3);
        client.Reconnect();
        client.Respond(client.Send(create, 1), first.Response! with { Zxid = _run.LastZxid });
        var again = client.Send((CreateRequest)lost.Request, 2);
        client.Log(again);
        client.Acknowledge(again);
        client.Respond(client.Send(new DeleteRequest("/b"), 3), new Response(ErrorCode.NoNode, _run.LastZxid, 0));
        client.Do(new CreateRequest("/b", ""));
        var later = client.Send(new DeleteRequest("/b"), 4);
        client.Log(later);
        client.Acknowledge(later);
        client.Reconnect();
        client.Respond(client.Send(create, 2), again.Response! with { Zxid = _run.LastZxid });
        client.Respond(client.Send((DeleteRequest)rejected.Request, 3), new Response(ErrorCode.WasRefused, _run.LastZxid, 0));
        _run.AssertValid();
    }

    [Fact]
    public void Rejected_numbered_write_succeeds_when_repeated()
    {
        var client = _run.Open();
        var create = new CreateRequest("/a/b", "");
        client.Respond(client.Send(create, 1), new Response(ErrorCode.NoNode, _run.LastZxid, 0));
        client.Do(new CreateRequest("/a", ""));
        var again = client.Send(create, 1);
        client.Log(again);
        client.Acknowledge(again);
        _run.AssertValid();
    }

    [Fact]
    public void Concurrent_writes_are_committed_in_any_order()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        var first = one.Send(new SetDataRequest("/a", "1"));
        var second = two.Send(new SetDataRequest("/a", "2"));
        two.Log(second);
        two.Acknowledge(second);
        one.Log(first);
        one.Acknowledge(first);
        _run.AssertValid();
    }

    [Fact]
    public void Read_may_be_older_than_reads_of_other_clients()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        var old = two.Read(ReadKind.Data, "/a").Response!;
        one.Do(new SetDataRequest("/a", "1"));
        two.Respond(two.Send(new ReadRequest(ReadKind.Data, "/a")), old);
        _run.AssertValid();
    }

    [Fact]
    public void Watches_of_all_kinds()
    {
        var watcher = _run.Open("/a", "/a/b");
        var writer = _run.Open();
        watcher.Read(ReadKind.Data, "/a/b", watch: true);
        watcher.Read(ReadKind.Children, "/a", watch: true);
        watcher.Read(ReadKind.Exists, "/c", watch: true);
        watcher.Watch("/a", AddWatchMode.PersistentRecursive);
        watcher.Watch("/", AddWatchMode.Persistent);
        long zxid = writer.Do(new DeleteRequest("/a/b")).Response!.Zxid;
        watcher.Notify(WatchEventType.NodeDeleted, "/a/b", zxid);
        watcher.Notify(WatchEventType.NodeChildrenChanged, "/a", zxid);
        zxid = writer.Do(new CreateRequest("/c", "")).Response!.Zxid;
        watcher.Notify(WatchEventType.NodeCreated, "/c", zxid);
        watcher.Notify(WatchEventType.NodeChildrenChanged, "/", zxid);
        zxid = writer.Do(new SetDataRequest("/a", "")).Response!.Zxid;
        watcher.Notify(WatchEventType.NodeDataChanged, "/a", zxid);
        writer.Do(new SetDataRequest("/c", ""));
        watcher.Read(ReadKind.Exists, "/c");
        _run.AssertValid();
    }

    [Fact]
    public void Restored_watches_report_missed_events()
    {
        var watcher = _run.Open("/a", "/b", "/c");
        var writer = _run.Open();
        long seen = watcher.Read(ReadKind.Data, "/a", watch: true).Response!.Zxid;
        writer.Do(new SetDataRequest("/a", "1"));
        writer.Do(new DeleteRequest("/c"));
        watcher.Reconnect();
        var watches = new WatchSet();
        watches.Data.UnionWith(["/a", "/b", "/c"]);
        watches.Exists.Add("/d");
        watches.Children.Add("/");
        watcher.SetWatches(
            seen, watches, new LoggedEvent(WatchEventType.NodeDataChanged, "/a"), new LoggedEvent(WatchEventType.NodeDeleted, "/c"),
            new LoggedEvent(WatchEventType.NodeChildrenChanged, "/"));
        writer.Do(new SetDataRequest("/a", "2"));
        long zxid = writer.Do(new CreateRequest("/d", "")).Response!.Zxid;
        watcher.Notify(WatchEventType.NodeCreated, "/d", zxid);
        watcher.Read(ReadKind.Data, "/a");
        _run.AssertValid();
    }

    [Fact]
    public void Sessions_are_closed_and_expire()
    {
        var closing = _run.Open("/a");
        var dying = _run.Open();
        closing.Do(new CreateRequest("/a/c", "", CreateMode.Ephemeral));
        dying.Do(new CreateRequest("/a/d", "", CreateMode.Ephemeral));
        closing.Close("/a/c");
        dying.Session.IsAbandoned = true;
        _run.Wait(dying.Session.Timeout);
        _run.AppendClosing(dying.Session.Id, "/a/d");
        _run.AssertValid();
    }
}
