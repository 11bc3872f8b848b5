using Coordination.Ensemble.Health;
using Coordination.Hosting.Diagnosing;
using Coordination.Server.Writing;

namespace Coordination.ZooKeeperFrontend.Tests.Diagnosing;

public sealed class TrendTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMilliseconds(100);

    [Fact]
    public void Times_of_samples_ascend_after_the_clock_was_set_back()
    {
        var history = new SampleHistory();
        foreach (long time in (long[])[3_700_000, 3_705_000, 110_000, 115_000])
            history.Add(new Sample { Time = time });
        Assert.Equal([100_000, 105_000, 110_000, 115_000], history.Read(Trends.Memory).Select(static sample => sample.Time));
    }

    [Fact]
    public void History_keeps_the_last_hour_in_order()
    {
        var history = Of(Enumerable.Range(1, 2000).Select(static time => new Sample { Time = time }));
        Assert.Equal(Enumerable.Range(1281, 720), history.Read(TimeSpan.FromDays(1)).Select(static sample => (int)sample.Time));
        Assert.Equal([1999, 2000], history.Read(TimeSpan.FromSeconds(6)).Select(static sample => sample.Time));
        Assert.Empty(new SampleHistory().Read(TimeSpan.FromHours(1)));
    }

    [Fact]
    public void Interval_has_only_the_values_since_the_last_one()
    {
        var summary = new MeasuredSummary();
        var interval = new SummaryInterval(summary);
        summary.Add(1_000_000, times: 1000);
        interval.Advance();
        summary.Add(100, times: 98);
        summary.Add(5000, times: 2);
        interval.Advance();
        Assert.Equal((100, 198), (interval.Count, interval.Average));
        Assert.InRange(interval.Percentile(0.5), 100, 125);
        Assert.InRange(interval.Percentile(0.99), 5000, 6250);

        interval.Advance();
        Assert.Equal((double.NaN, double.NaN), (interval.Average, interval.Percentile(0.5)));

        summary.Reset();
        summary.Add(100, times: 3);
        interval.Advance();
        Assert.Equal((3, 100), (interval.Count, interval.Average));
    }

    // Each interval has one flush of so many milliseconds, or none.
    [Theory]
    [InlineData(true, 1, 150, 150, 150)]
    [InlineData(true, 150, 0, 0, 150, 0, 150, 0)]
    [InlineData(false, 150, 150, 1, 150, 150)]
    [InlineData(false, 150, 150, 150, 1)]
    [InlineData(false, 1, 3000)]
    public void Disk_is_slow_only_while_its_flushes_stay_slow(bool isSlow, params int[] times)
    {
        var history = Of(times.Select(static time => new Sample { Flushes = Math.Sign(time), FlushTime = time }));
        Assert.Equal(isSlow, Trends.FindSlowFlushes(history, s_limit) is not null);
        Assert.Null(Trends.FindSlowFlushes(history, TimeSpan.Zero));
    }

    [Theory]
    [InlineData(800, true)]
    [InlineData(400, false)]
    public void One_interval_is_enough_for_a_very_slow_disk(int time, bool isSlow) =>
        Assert.Equal(isSlow, Trends.FindSlowFlushes(Of([new Sample { Flushes = 3, FlushTime = time }]), s_limit) is not null);

    [Theory]
    [InlineData(3, 1, false)]
    [InlineData(4, 6, true)]
    [InlineData(7, 20, false)]
    [InlineData(8, 20, true)]
    [InlineData(20, 30, false)]
    public void Elections_are_frequent_above_a_rate(int elections, int samplesApart, bool areFrequent)
    {
        var history = Of(Enumerable.Range(1, elections * samplesApart)
            .Select(index => new Sample { Elections = index % samplesApart == 0 ? 1 : 0 }));
        Assert.Equal(areFrequent, Trends.FindFrequentElections(history) is not null);
    }

    [Theory]
    [InlineData(5, 0, 0, true)]
    [InlineData(5, 0, 58, true)]
    [InlineData(5, 0, 59, false)]
    [InlineData(4, 0, 0, false)]
    [InlineData(5, 1000, 0, false)]
    [InlineData(50, 1000, 0, true)]
    public void Wave_needs_many_expiries_and_is_remembered(int perSample, int remaining, int samplesAgo, bool isWave)
    {
        var expiry = new Sample { ExpiredSessions = perSample, Sessions = remaining };
        Assert.Equal(isWave, Trends.FindExpiryWave(Of([expiry, expiry, .. new Sample[samplesAgo]])) is not null);
    }

    [Theory]
    [InlineData(true, 120, 120, 120)]
    [InlineData(true, 120, 0, 120, 0, 120)]
    [InlineData(false, 120, 120, 1, 120)]
    [InlineData(false, 120, 120, 120, 1)]
    public void Link_is_slow_only_while_its_round_trips_stay_slow(bool isSlow, params int[] times)
    {
        var links = new SlowLinks(new DiagnosisLimits(default, s_limit, default));
        foreach (int time in times)
            links.Add(time == 0 ? [] : new() { ["server 2"] = TimeSpan.FromMilliseconds(time) });
        Assert.Equal(isSlow, links.Slow.Any());

        for (int silent = 0; silent < 16; silent++)
            links.Add([]);
        Assert.Null(links.Longest);
    }

    [Fact]
    public void Round_trip_ignores_the_response_to_another_request()
    {
        var time = new ManualTimeProvider();
        var (trips, member) = (new RoundTrips(time), new Consensus.MemberId(2, 1));
        Assert.True(trips.TryBegin(member));
        time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(trips.TryBegin(member));
        trips.End(member);
        Assert.Equal(TimeSpan.FromSeconds(2), trips.Take()[2]);

        trips.Interrupt();
        Assert.False(trips.TryBegin(member));
        trips.End(member);
        Assert.Empty(trips.Take());
    }

    private static SampleHistory Of(IEnumerable<Sample> samples)
    {
        var history = new SampleHistory();
        foreach (var sample in samples)
            history.Add(sample);
        return history;
    }
}
