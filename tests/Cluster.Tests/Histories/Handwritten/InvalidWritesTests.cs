using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories with invalid writes, which the checker must detect.</summary>
public sealed class InvalidWritesTests
{
    private readonly HandwrittenRun _run = new();

    [Fact]
    public void Acknowledged_write_is_lost()
    {
        var client = _run.Open("/a");
        _run.RemoveEntry(client.Do(new SetDataRequest("/a", "1")).Response!.Zxid);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Write_is_applied_twice(bool isAcknowledged)
    {
        var client = _run.Open("/a");
        var write = client.Send(new SetDataRequest("/a", "1"));
        client.Log(write);
        if (isAcknowledged)
            client.Acknowledge(write);
        client.Log(write);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Response_has_another_zxid_than_the_entry()
    {
        var client = _run.Open("/a");
        var write = client.Send(new SetDataRequest("/a", "1"));
        client.Log(write);
        client.Respond(write, new(ErrorCode.Ok, _run.LastZxid - 1, 0));
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Response_has_another_version_than_the_entry()
    {
        var client = _run.Open("/a");
        var write = client.Do(new SetDataRequest("/a", "1"));
        client.Respond(write, write.Response! with { Stat = write.Response!.Stat!.Value with { Version = 7 } });
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Entry_has_other_data_than_the_request()
    {
        var client = _run.Open("/a");
        var write = client.Send(new SetDataRequest("/a", "1"));
        _run.Append(client.Session.Id, write.Xid, batch => batch.WriteSetData("/a"u8, "2"u8.ToArray(), 1));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Multi_is_committed_partially()
    {
        var client = _run.Open("/a");
        var write = client.Send(new MultiRequest(new SetDataRequest("/a", "1"), new CreateRequest("/b", "")));
        _run.Append(client.Session.Id, write.Xid, batch => batch.WriteSetData("/a"u8, "1"u8.ToArray(), 1));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Entry_has_no_request()
    {
        var client = _run.Open("/a");
        _run.Append(client.Session.Id, 99, batch => batch.WriteDelete("/a"u8));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Service_deletes_a_persistent_znode()
    {
        _run.Open("/a");
        _run.Append(0, 0, batch => batch.WriteDelete("/a"u8));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Rejected_write_is_committed()
    {
        var client = _run.Open("/a");
        client.Log(client.Reject(new SetDataRequest("/a", "1"), ErrorCode.SystemError));
        _run.AssertViolates<RejectedWritesAreNotLogged>();
    }

    [Fact]
    public void Valid_write_is_rejected()
    {
        var client = _run.Open("/a");
        client.Reject(new SetDataRequest("/a", "1", Version: 0), ErrorCode.BadVersion);
        _run.AssertViolates<ErrorsAreCorrect>();
    }

    [Fact]
    public void Write_is_rejected_by_an_outdated_state()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        long before = _run.LastZxid;
        one.Do(new CreateRequest("/b", ""));
        two.Respond(two.Send(new DeleteRequest("/b")), new(ErrorCode.NoNode, before, 0));
        _run.AssertViolates<ErrorsAreCorrect>();
    }

    [Fact]
    public void Write_is_committed_with_a_wrong_version()
    {
        var client = _run.Open("/a");
        client.Do(new SetDataRequest("/a", "1", Version: 3));
        _run.AssertViolates<CommittedWritesAreValid>();
    }

    [Theory]
    [InlineData(Permissions.Write, "/a")]
    [InlineData(Permissions.Create, "/a")]
    [InlineData(Permissions.Delete, "/a")]
    public void Write_is_committed_without_permission(Permissions missing, string path)
    {
        var client = _run.Open(path, $"{path}/b");
        client.Do(new SetAclRequest(path, Permissions.All ^ missing));
        client.Do(missing switch
        {
            Permissions.Write => new SetDataRequest(path, "1"),
            Permissions.Create => new CreateRequest($"{path}/c", ""),
            _ => new DeleteRequest($"{path}/b"),
        });
        _run.AssertViolates<CommittedWritesAreValid>();
    }

    [Fact]
    public void Write_is_rejected_by_an_outdated_acl()
    {
        var client = _run.Open("/a");
        client.Do(new SetAclRequest("/a", Permissions.All ^ Permissions.Write));
        client.Do(new SetAclRequest("/a", Permissions.All));
        client.Reject(new SetDataRequest("/a", "1"), ErrorCode.NoAuth);
        _run.AssertViolates<ErrorsAreCorrect>();
    }

    [Fact]
    public void Container_is_deleted_before_its_first_use()
    {
        var client = _run.Open();
        client.Do(new CreateRequest("/c", "", CreateMode.Container));
        _run.Append(0, 0, batch => batch.WriteDelete("/c"u8));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Znode_is_deleted_before_its_time_to_live()
    {
        var client = _run.Open();
        client.Do(new CreateRequest("/t", "", CreateMode.PersistentWithTtl) { TimeToLive = 1000 });
        _run.Wait(TimeSpan.FromSeconds(0.9));
        _run.Append(0, 0, batch => batch.WriteDelete("/t"u8));
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Write_precedes_an_earlier_acknowledged_write()
    {
        var one = _run.Open("/a");
        var two = _run.Open();
        var late = new SetDataRequest("/a", "late");
        var early = one.Send(new SetDataRequest("/a", "early"));
        // The entry of the later request is committed first.
        _run.Append(two.Session.Id, 1, batch => batch.WriteSetData("/a"u8, "late"u8.ToArray(), 1));
        var lateResponse = new Recording.Response(ErrorCode.Ok, _run.LastZxid, 0)
        {
            Stat = Logs.Paths.ToWire(_run.Results[0].Stat),
        };
        one.Log(early);
        one.Acknowledge(early);
        two.Respond(two.Send(late), lateResponse);
        _run.AssertViolates<WritesAreLinearizable>();
    }

    [Fact]
    public void Writes_of_a_session_are_out_of_order()
    {
        var client = _run.Open("/a");
        var first = client.Send(new SetDataRequest("/a", "1"));
        var second = client.Send(new SetDataRequest("/a", "2"));
        client.Log(second);
        client.Log(first);
        _run.AssertViolates<SessionWritesKeepTheirOrder>();
    }

    [Fact]
    public void Sequential_name_is_assigned_twice()
    {
        var client = _run.Open("/q");
        var first = client.Send(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        _run.Append(client.Session.Id, first.Xid, batch => batch.WriteCreate("/q/s-0000000000"u8, [], [], 0, 1));
        var second = client.Send(new CreateRequest("/q/t-", "", CreateMode.PersistentSequential));
        _run.Append(client.Session.Id, second.Xid, batch => batch.WriteCreate("/q/t-0000000000"u8, [], [], 0, 2));
        _run.AssertViolates<SequentialNamesAscend>();
    }

    [Fact]
    public void Later_create_returns_an_earlier_sequential_name()
    {
        var one = _run.Open("/q");
        var two = _run.Open();
        var first = one.Do(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        var second = two.Do(new CreateRequest("/q/s-", "", CreateMode.PersistentSequential));
        two.Respond(second, second.Response! with { Path = first.Response!.Path });
        _run.AssertViolates<SequentialNamesAscend>();
    }

    [Fact]
    public void Log_has_a_gap()
    {
        var client = _run.Open("/a");
        long created = _run.LastZxid;
        client.Do(new SetDataRequest("/a", "1"));
        _run.RemoveEntry(created);
        _run.AssertViolates<LogCanBeReplayed>();
    }

    [Fact]
    public void Write_of_a_replaced_connection_is_committed()
    {
        var client = _run.Open("/a");
        var old = client.Send(new SetDataRequest("/a", "1"));
        client.Reconnect();
        client.Read(ReadKind.Data, "/a");
        client.Log(old);
        _run.AssertViolates<MovedSessionIsFenced>();
    }
}
