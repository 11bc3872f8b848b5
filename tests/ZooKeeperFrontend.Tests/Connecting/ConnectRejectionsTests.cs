using System.Net;
using Coordination.ZooKeeperFrontend.Serving;

namespace Coordination.ZooKeeperFrontend.Tests.Connecting;

/// <summary>A client that has no other silo is rejected only briefly.</summary>
public sealed class ConnectRejectionsTests
{
    private static readonly IPEndPoint s_client = IPEndPoint.Parse("192.0.2.1:1000"), s_other = IPEndPoint.Parse("192.0.2.2:1000");

    private readonly ManualTimeProvider _time = new();
    private readonly Drain _drain = new();
    private readonly ConnectRejections _rejections;

    public ConnectRejectionsTests() => _rejections = new ConnectRejections(_drain, _time);

    [Fact]
    public void Moved_session_is_rejected_twice()
    {
        _rejections.Add([(1, 30_000)]);

        Assert.Equal([false], Attempts(2, s_client, 1));
        Assert.Equal([false], Attempts(0, s_client, 1));
        Assert.Equal([true, true, false, false], Attempts(1, s_client, 4));
    }

    [Theory]
    [InlineData(4000, 1000)]
    [InlineData(600_000, 5000)]
    public void Rejections_end_long_before_the_timeout(int timeout, int end)
    {
        _rejections.Add([(1, timeout)]);

        _time.Advance(TimeSpan.FromMilliseconds(end - 1));
        Assert.True(_rejections.Rejects(1, s_client));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.False(_rejections.Rejects(1, s_client));
    }

    [Fact]
    public void Draining_silo_opens_a_session_at_the_third_attempt_of_an_address()
    {
        _drain.IsActive = true;

        Assert.Equal([true, true], Attempts(0, s_client, 2));
        Assert.Equal([true], Attempts(0, s_other, 1));
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal([false, true], Attempts(0, s_client, 2));
        Assert.Equal([false], Attempts(1, s_client, 1));

        _drain.IsActive = false;
        Assert.Equal([false], Attempts(0, s_other, 1));
    }

    [Fact]
    public void Moved_session_is_accepted_after_a_clear()
    {
        _rejections.Add([(1, 30_000)]);

        _rejections.Clear();

        Assert.False(_rejections.Rejects(1, s_client));
    }

    private bool[] Attempts(long session, EndPoint remote, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _rejections.Rejects(session, remote))];
}
