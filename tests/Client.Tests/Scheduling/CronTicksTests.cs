using Coordination.Scheduler.Triggering;

namespace Coordination.Client.Tests.Scheduling;

/// <summary>The ticks between two times.</summary>
public sealed class CronTicksTests
{
    [Fact]
    public void Start_is_excluded_and_end_is_included() =>
        Assert.Equal([10_000, 15_000, 20_000], CronTicks.Between("0/5 * * * * ?", 5_000, 20_000));

    [Fact]
    public void Range_between_two_ticks_is_empty()
    {
        Assert.Empty(CronTicks.Between("0/5 * * * * ?", 5_001, 9_999));
        Assert.Empty(CronTicks.Between("0/5 * * * * ?", 20_000, 5_000));
    }

    [Fact]
    public void Daily_ticks_are_at_midnight_UTC()
    {
        const long day = 24 * 60 * 60 * 1000;
        Assert.Equal([day, 2 * day], CronTicks.Between("0 0 0 * * ?", 1, 2 * day));
    }
}
