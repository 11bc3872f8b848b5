using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories with invalid reads, which the checker must detect.</summary>
public sealed class InvalidReadsTests
{
    private readonly HandwrittenRun _run = new() { History = new RunHistory { MaxStaleness = TimeSpan.FromSeconds(2) } };

    [Fact]
    public void Read_returns_data_of_another_state()
    {
        var client = _run.Open("/a");
        var read = client.Read(ReadKind.Data, "/a");
        client.Respond(read, read.Response! with { Data = "1"u8.ToArray() });
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Read_returns_a_version_of_another_state()
    {
        var client = _run.Open("/a");
        var read = client.Read(ReadKind.Exists, "/a");
        client.Respond(read, read.Response! with { Stat = read.Response.Stat!.Value with { Version = 1 } });
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Read_misses_a_znode()
    {
        var client = _run.Open("/a");
        client.Respond(client.Send(new ReadRequest(ReadKind.Data, "/a")), new(ErrorCode.NoNode, _run.LastZxid, 0));
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void List_of_children_misses_a_child()
    {
        var client = _run.Open("/a", "/a/b", "/a/c");
        var read = client.Read(ReadKind.Children, "/a");
        client.Respond(read, read.Response! with { Children = ["b"] });
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void MultiRead_mixes_two_states()
    {
        var client = _run.Open("/a", "/b");
        var before = client.MultiRead((ReadKind.Data, "/a"), (ReadKind.Children, "/b")).Response!.Results!;
        client.Do(new SetDataRequest("/a", "1"));
        client.Do(new CreateRequest("/b/c", ""));
        var read = client.MultiRead((ReadKind.Data, "/a"), (ReadKind.Children, "/b"));
        client.Respond(read, read.Response! with { Results = [read.Response.Results![0], before[1]] });
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Read_returns_an_outdated_acl()
    {
        var client = _run.Open("/a");
        client.Do(new SetAclRequest("/a", Permissions.Read | Permissions.Admin));
        client.ReadAcl("/a", new AclEntry(Permissions.All, "world", "anyone"));
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Read_returns_a_zxid_that_is_not_in_the_log()
    {
        var client = _run.Open("/a");
        var read = client.Read(ReadKind.Data, "/a");
        client.Respond(read, read.Response! with { Zxid = _run.LastZxid + 1 });
        _run.AssertViolates<ReadsShowOneState>();
    }

    [Fact]
    public void Session_reads_an_older_state_after_a_reconnect()
    {
        var client = _run.Open("/a");
        var old = client.Read(ReadKind.Data, "/a").Response!;
        client.Do(new SetDataRequest("/a", "1"));
        client.Reconnect();
        client.Respond(client.Send(new ReadRequest(ReadKind.Data, "/a")), old);
        _run.AssertViolates<SessionsNeverReadOlderStates>();
    }

    [Fact]
    public void Sync_misses_an_acknowledged_write()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        long before = _run.LastZxid;
        one.Do(new SetDataRequest("/a", "1"));
        two.Respond(two.Send(new SyncRequest("/")), new(ErrorCode.Ok, before, 0));
        _run.AssertViolates<SyncReturnsTheLatestState>();
    }

    [Fact]
    public void Read_exceeds_the_maximum_staleness()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        var old = two.Read(ReadKind.Data, "/a").Response!;
        one.Do(new SetDataRequest("/a", "1"));
        _run.Wait(TimeSpan.FromSeconds(3));
        two.Respond(two.Send(new ReadRequest(ReadKind.Data, "/a")), old);
        _run.AssertViolates<ReadsAreRecent>();
    }
}
