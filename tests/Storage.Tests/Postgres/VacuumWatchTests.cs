using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

public sealed class VacuumWatchTests
{
    private const int Forever = int.MaxValue;

    [Theory]
    [InlineData(256, Forever, 0, 3600)]
    [InlineData(256, Forever, 1, 260)]
    [InlineData(4, Forever, 1, 70)]
    [InlineData(256, Forever, 100, 20)]
    // A dump of ten minutes after another, and short transactions under a heavy load.
    [InlineData(256, 600, 0, null)]
    [InlineData(256, 15, 100, null)]
    public void Holder_is_reported_after_growth_or_an_hour(int retention, int heldSeconds, int megabytesPerSecond, int? reportedAt)
    {
        var time = new ManualTimeProvider();
        var watch = new VacuumWatch((long)retention << 20, time);
        int? first = null;
        for (int second = 0; second < 10_000 && first is null; second += 10)
        {
            // One transaction per second. The table is large from the start.
            var delay = watch.Observe(new DatabaseState
            {
                NextTransaction = 1000 + second,
                LogBytes = (10_000L + (second * megabytesPerSecond)) << 20,
                Holders = new VacuumHolders(new VacuumHolder("a dump", 1 + (second % heldSeconds)), IsIncomplete: false, null),
            });
            first = delay is null ? null : second;
            time.Advance(TimeSpan.FromSeconds(10));
        }
        Assert.Equal(reportedAt, first);
    }

    [Fact]
    public void Setting_is_reported_until_it_is_corrected()
    {
        var time = new ManualTimeProvider();
        var watch = new VacuumWatch(retention: 0, time);
        var state = new DatabaseState { VacuumSettings = "autovacuum=off" };
        Assert.Null(watch.Observe(state));
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("autovacuum=off", watch.Observe(state)?.Cause);
        Assert.Null(watch.Observe(new DatabaseState()));
    }
}
