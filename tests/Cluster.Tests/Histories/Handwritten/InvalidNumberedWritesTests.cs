using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories with invalid numbered writes, which the checker must detect.</summary>
public sealed class InvalidNumberedWritesTests
{
    private static readonly CreateRequest s_create = new("/a/s-", "", CreateMode.PersistentSequential);
    private static readonly SetDataRequest s_set = new("/a", "1");

    private readonly HandwrittenRun _run = new();
    private readonly HandwrittenClient _client;

    public InvalidNumberedWritesTests() => _client = _run.Open("/a");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Repeated_write_is_applied_twice(bool isAcknowledged)
    {
        _client.Log(_client.Send(s_set, 1));
        _client.Reconnect();
        var again = _client.Send(s_set, 1);
        _client.Log(again);
        if (isAcknowledged)
            _client.Acknowledge(again);
        AssertViolates();
    }

    [Fact]
    public void Repeated_write_is_applied_without_its_number()
    {
        _client.Log(_client.Send(s_set, 1));
        _client.Reconnect();
        var again = _client.Send(s_set, 1);
        _run.Append(_client.Session.Id, again.Xid, batch => batch.WriteSetData("/a"u8, "1"u8.ToArray(), 2));
        AssertViolates();
        _run.AssertViolates<EntriesMatchRequests>();
    }

    [Fact]
    public void Number_is_rejected_by_a_format_that_supports_it()
    {
        _client.Respond(_client.Send(s_set, 1), new Response(ErrorCode.Unimplemented, _run.LastZxid, 0));
        _run.AssertViolates<ErrorsAreCorrect>();
    }

    [Fact]
    public void Second_response_has_another_path()
    {
        var first = _client.Send(s_create, 1);
        _client.Log(first);
        _client.Acknowledge(first);
        _client.Reconnect();
        _client.Respond(_client.Send(s_create, 1), first.Response! with { Path = "/a/s-0000000001" });
        AssertViolates();
    }

    [Fact]
    public void Second_response_has_the_result_of_a_later_write()
    {
        var first = _client.Send(s_set, 1);
        _client.Log(first);
        _client.Acknowledge(first);
        var since = _client.Do(s_set);
        _client.Reconnect();
        _client.Respond(_client.Send(s_set, 1), since.Response!);
        AssertViolates();
    }

    [Fact]
    public void Only_response_has_the_result_of_a_later_write()
    {
        _client.Log(_client.Send(s_set, 1));
        var since = _client.Do(s_set);
        _client.Reconnect();
        _client.Respond(_client.Send(s_set, 1), since.Response!);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    [Fact]
    public void Applied_write_is_rejected_when_repeated()
    {
        var create = new CreateRequest("/a/b", "");
        _client.Log(_client.Send(create, 1));
        _client.Reconnect();
        _client.Respond(_client.Send(create, 1), new(ErrorCode.NodeExists, _run.LastZxid, 0));
        AssertViolates();
    }

    [Fact]
    public void Applied_write_is_reported_as_rejected_before()
    {
        _client.Log(_client.Send(s_set, 1));
        _client.Log(_client.Send(s_set, 2));
        _client.Reconnect();
        _client.Respond(_client.Send(s_set, 1), new(ErrorCode.WasRefused, _run.LastZxid, 0));
        AssertViolates();
    }

    [Fact]
    public void Write_is_reported_as_rejected_without_a_later_write()
    {
        _client.Send(s_set, 1);
        _client.Reconnect();
        _client.Respond(_client.Send(s_set, 1), new(ErrorCode.WasRefused, _run.LastZxid, 0));
        AssertViolates();
    }

    [Fact]
    public void Numbers_are_out_of_order()
    {
        _client.Log(_client.Send(s_set, 2));
        _client.Log(_client.Send(s_set, 1));
        AssertViolates();
    }

    [Fact]
    public void Acknowledged_write_is_lost()
    {
        _client.Send(s_set, 1);
        _client.Reconnect();
        var again = _client.Send(s_set, 1);
        _client.Log(again);
        _client.Acknowledge(again);
        _run.RemoveEntry(again.Response!.Zxid);
        _run.AssertViolates<AcknowledgedWritesAreLoggedOnce>();
    }

    private void AssertViolates() => _run.AssertViolates<NumberedWritesAreAppliedOnce>();
}
