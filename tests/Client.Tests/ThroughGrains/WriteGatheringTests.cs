using Coordination.Client.Connecting;

namespace Coordination.Client.Tests.ThroughGrains;

/// <summary>Callers whose writes were answered together send their next ones in one grain call.</summary>
public sealed class WriteGatheringTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly WriteGathering _gathering;

    public WriteGatheringTests() => _gathering = new WriteGathering(_time);

    [Fact]
    public void Flush_waits_only_until_the_answered_callers_have_continued()
    {
        Assert.False(_gathering.DelaysFlush(hasQueuedWork: true));
        _gathering.BeginAnswer();
        Assert.True(_gathering.DelaysFlush(hasQueuedWork: false));
        _gathering.EndAnswers();
        Assert.True(_gathering.DelaysFlush(hasQueuedWork: true));
        Assert.False(_gathering.DelaysFlush(hasQueuedWork: false));
        Assert.False(_gathering.DelaysFlush(hasQueuedWork: true));
    }

    [Fact]
    public void Later_responses_and_a_busy_pool_do_not_extend_the_delay()
    {
        _gathering.BeginAnswer();
        _gathering.EndAnswers();
        _time.Advance(WriteGathering.MaxDelay);
        _gathering.BeginAnswer();
        Assert.False(_gathering.DelaysFlush(hasQueuedWork: true));
    }
}
