using Coordination.Server.Forwarding;
using Coordination.Server.LogGrain;

namespace Coordination.Server.Tests.Replicas.Writing;

/// <summary>The writer has appended two requests, and a third has missed that append.</summary>
public sealed class TermPacingTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly RequestInbox _inbox = new(Guid.NewGuid(), static () => { }, maxBytes: 1 << 20);
    private readonly TermPacing _pacing;
    private long _next;

    public TermPacingTests()
    {
        _pacing = new TermPacing(_inbox, _time);
        Receive();
        Receive();
        Assert.Equal(2, _pacing.TakeIfDue().Count);
        Receive();
    }

    [Theory]
    [InlineData(300)]
    [InlineData(100_000)]
    public void Answered_clients_share_the_next_append(int bytes)
    {
        _pacing.Committed(TimeSpan.FromMilliseconds(4), bytes, unsent: 0);
        Receive();
        Assert.Empty(_pacing.TakeIfDue());
        Receive();
        Assert.Equal(3, _pacing.TakeIfDue().Count);
        Assert.Null(_pacing.Left);
    }

    [Fact]
    public void Wait_ends_after_four_milliseconds()
    {
        _pacing.Committed(TimeSpan.FromSeconds(1), bytes: 300, unsent: 0);
        Assert.Empty(_pacing.TakeIfDue());
        _time.Advance(TimeSpan.FromMilliseconds(4));
        Assert.Single(_pacing.TakeIfDue());
    }

    [Theory]
    [InlineData(1, 300)]
    [InlineData(4, 200_000)]
    public void Fast_or_large_append_is_followed_at_once(int milliseconds, int bytes)
    {
        _pacing.Committed(TimeSpan.FromMilliseconds(milliseconds), bytes, unsent: 0);
        Assert.Single(_pacing.TakeIfDue());
    }

    [Theory]
    [InlineData(true, 90, 100)]
    [InlineData(false, 1, 15)]
    public void Only_clients_that_wait_for_their_responses_keep_the_waits(bool areSynchronous, int minWaits, int maxWaits)
    {
        int waits = 0;
        for (int append = 0; append < 100; append++)
        {
            _pacing.Committed(TimeSpan.FromMilliseconds(4), bytes: 300, unsent: 0);
            waits += _pacing.Left is null ? 0 : 1;
            Receive(3);
            _time.Advance(TimeSpan.FromMilliseconds(4));
            Assert.NotEmpty(_pacing.TakeIfDue());
            Receive(areSynchronous ? 0 : 4);
        }
        Assert.InRange(waits, minWaits, maxWaits);
    }

    private void Receive(int requests)
    {
        for (int i = 0; i < requests; i++)
            Receive();
    }

    private void Receive() => _inbox.Add(new ForwardMessage(Guid.Empty, _next++, default, [new byte[1]]).Encode());
}
