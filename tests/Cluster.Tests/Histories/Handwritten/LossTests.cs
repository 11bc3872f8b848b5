using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories whose database has lost the end of its log: the violations that the checker accepts, and those that it does
/// not.</summary>
public sealed class LossTests
{
    private readonly HandwrittenRun _run = new();

    [Fact]
    public void Lost_writes_may_be_missing()
    {
        var client = _run.Open("/a", "/q");
        var closing = _run.Open();
        long kept = _run.LastZxid;
        client.Read(ReadKind.Data, "/a", watch: true);
        long zxid = closing.Do(new SetDataRequest("/a", "lost")).Response!.Zxid;
        client.Notify(WatchEventType.NodeDataChanged, "/a", zxid);
        client.Read(ReadKind.Data, "/a");
        client.Do(new CreateRequest("/q/s-", "lost", CreateMode.PersistentSequential));
        client.Reject(new CreateRequest("/a", ""), ErrorCode.NodeExists);
        _run.Open("/b").Close();
        closing.Close();
        _run.ReplaceDatabase(kept);
        client.Reconnect();
        client.Read(ReadKind.Data, "/a");
        client.Do(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        client.Reject(new DeleteRequest("/b"), ErrorCode.NoNode);
        // The session is open again, because its close was lost.
        _run.Wait(closing.Session.Timeout);
        _run.AppendClosing(closing.Session.Id);
        _run.AssertValid();
    }

    [Fact]
    public void Lost_write_is_applied_again_when_repeated()
    {
        var client = _run.Open();
        long kept = _run.LastZxid;
        var create = new CreateRequest("/a", "");
        var lost = client.Send(create, 1);
        client.Log(lost);
        client.Acknowledge(lost);
        _run.ReplaceDatabase(kept);
        client.Reconnect();
        var again = client.Send(create, 1);
        client.Log(again);
        client.Acknowledge(again);
        _run.AssertValid();
    }

    [Fact]
    public void Kept_write_must_not_be_missing()
    {
        var client = _run.Open("/a");
        long missing = client.Do(new SetDataRequest("/a", "1")).Response!.Zxid;
        long kept = client.Do(new SetDataRequest("/a", "2")).Response!.Zxid;
        client.Do(new SetDataRequest("/a", "3"));
        _run.ReplaceDatabase(kept);
        _run.RemoveEntry(missing);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Write_must_not_be_missing_in_the_lost_log()
    {
        var client = _run.Open("/a");
        long kept = _run.LastZxid;
        long missing = client.Do(new SetDataRequest("/a", "1")).Response!.Zxid;
        client.Do(new SetDataRequest("/a", "2"));
        _run.RemoveEntry(missing);
        _run.ReplaceDatabase(kept);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Old_connection_reads_lost_data()
    {
        var client = _run.Open("/a");
        long kept = _run.LastZxid;
        client.Do(new SetDataRequest("/a", "lost"));
        var read = client.Read(ReadKind.Data, "/a").Response!;
        _run.ReplaceDatabase(kept);
        client.Respond(client.Send(new ReadRequest(ReadKind.Data, "/a")), read);
        _run.AssertViolates<LostWritesAreNotServed>();
    }

    [Fact]
    public void New_connection_reads_lost_data()
    {
        var client = _run.Open("/a");
        long kept = _run.LastZxid;
        client.Do(new SetDataRequest("/a", "lost"));
        var read = client.Read(ReadKind.Data, "/a").Response!;
        _run.ReplaceDatabase(kept);
        client.Reconnect();
        client.Respond(client.Send(new ReadRequest(ReadKind.Data, "/a")), read);
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Lost_session_is_accepted()
    {
        long kept = _run.Open("/a").Do(new SetDataRequest("/a", "1")).Response!.Zxid;
        var client = _run.Open();
        _run.ReplaceDatabase(kept);
        client.Session.Connections.Add(new ConnectionHistory(client.Session, 1, "handwritten"));
        client.Ping();
        _run.AssertViolates<LostWritesAreNotServed>();
    }

    [Fact]
    public void Session_reads_an_older_state_than_before_the_loss()
    {
        var client = _run.Open("/a");
        long kept = _run.LastZxid;
        var before = client.Read(ReadKind.Data, "/a").Response!;
        client.Do(new SetDataRequest("/a", "lost"));
        _run.ReplaceDatabase(kept);
        client.Reconnect();
        client.Respond(client.Send(new ReadRequest(ReadKind.Data, "/a")), before);
        _run.AssertViolates<SessionsNeverReadOlderStates>();
    }
}
