using Coordination.Cluster.Tests.Histories.Promises;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

/// <summary>Histories with invalid sessions, which the checker must detect.</summary>
public sealed class InvalidSessionsTests
{
    private readonly HandwrittenRun _run = new();

    [Fact]
    public void Ephemeral_outlives_its_session()
    {
        var client = _run.Open();
        client.Do(new CreateRequest("/e", "", CreateMode.Ephemeral));
        client.Close();
        _run.AssertViolates<EphemeralsEndWithTheirSession>();
    }

    [Fact]
    public void Closed_session_deletes_a_persistent_znode()
    {
        var client = _run.Open("/p");
        client.Close("/p");
        _run.AssertViolates<EphemeralsEndWithTheirSession>();
    }

    [Fact]
    public void Write_is_committed_after_its_session_was_closed()
    {
        var client = _run.Open("/a");
        var late = client.Send(new SetDataRequest("/a", "1"));
        client.Close();
        client.Log(late);
        _run.AssertViolates<EphemeralsEndWithTheirSession>();
    }

    [Fact]
    public void Session_expires_although_its_client_sends_pings()
    {
        var client = _run.Open();
        _run.Wait(client.Session.Timeout);
        client.Ping();
        _run.AppendClosing(client.Session.Id);
        _run.AssertViolates<SessionsEndByCloseOrTimeout>();
    }

    [Fact]
    public void Open_session_is_reported_as_expired()
    {
        _run.Open().Session.ExpirationReportedAt = _run.Step();
        _run.AssertViolates<SessionsEndByCloseOrTimeout>();
    }

    [Fact]
    public void Abandoned_session_does_not_expire()
    {
        _run.Open().Session.IsAbandoned = true;
        _run.AssertViolates<SessionsEndByCloseOrTimeout>();
    }
}
