using Coordination.Server.Forwarding;

namespace Coordination.Server.Tests.Replicas.Writing;

public sealed class LeaderPacingTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly LeaderPacing _pacing;
    private long _position;

    public LeaderPacingTests() => _pacing = new LeaderPacing(_time);

    [Fact]
    public void Two_groups_of_clients_join_in_one_row()
    {
        Commit(requests: 1);
        _pacing.Appended(++_position, requests: 2, bytes: 300);
        Pass(3);
        Assert.Equal(TimeSpan.FromMilliseconds(3), _pacing.FindDelay(1));
        Pass(1);
        _pacing.Committed(_position, waiting: 1);
        Assert.Equal(TimeSpan.FromMilliseconds(2), _pacing.FindDelay(2));
        Assert.Null(_pacing.FindDelay(3));
    }

    [Fact]
    public void Lone_write_never_waits()
    {
        Assert.Null(_pacing.FindDelay(1));
        Commit(requests: 1);
        Assert.Null(_pacing.FindDelay(1));
        Commit(requests: 3);
        Pass(3);
        Assert.Null(_pacing.FindDelay(1));
    }

    [Fact]
    public void Wait_ends_after_four_milliseconds_without_a_commit()
    {
        Commit(requests: 1, milliseconds: 100);
        _pacing.Appended(++_position, requests: 1, bytes: 300);
        Pass(99);
        Assert.NotNull(_pacing.FindDelay(1));
        Pass(4);
        Assert.Null(_pacing.FindDelay(1));
    }

    [Fact]
    public void Row_does_not_wait_for_a_distant_commit()
    {
        Commit(requests: 1, milliseconds: 32);
        _pacing.Appended(++_position, requests: 1, bytes: 300);
        Pass(2);
        Assert.Null(_pacing.FindDelay(1));
    }

    [Theory]
    [InlineData(LeaderPacing.MaxRequests, 4, 300, true)]
    [InlineData(LeaderPacing.MaxRequests + 1, 4, 300, false)]
    [InlineData(3, 1, 300, false)]
    [InlineData(3, 4, 100_000, false)]
    public void Only_few_small_and_slow_writes_are_awaited(int requests, int milliseconds, int bytes, bool waits)
    {
        Commit(requests, milliseconds, bytes);
        Assert.Equal(waits, _pacing.FindDelay(1) is not null);
    }

    [Fact]
    public void Short_row_among_long_ones_causes_no_wait()
    {
        Commit(requests: 47);
        Commit(requests: 3);
        Assert.Null(_pacing.FindDelay(1));
        for (int row = 0; row < 16; row++)
            Commit(requests: 3);
        Assert.NotNull(_pacing.FindDelay(1));
    }

    [Fact]
    public void Useless_waits_become_rare()
    {
        int waits = 0;
        for (int row = 0; row < 1000; row++)
        {
            Commit(requests: 3);
            waits += _pacing.FindDelay(2) is null ? 0 : 1;
            Pass(3);
            Assert.Null(_pacing.FindDelay(2));
        }
        Assert.InRange(waits, 10, 20);
    }

    private void Commit(int requests, int milliseconds = 4, int bytes = 300)
    {
        _pacing.Appended(++_position, requests, bytes);
        Pass(milliseconds);
        _pacing.Committed(_position, waiting: 0);
    }

    private void Pass(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
}
