namespace Coordination.Storage.Tests;

public sealed class EpochSkipTests
{
    private static readonly DateTimeOffset s_now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(12.9, 500.0, 12)]
    [InlineData(500.0, 3.0, 3)]
    [InlineData(null, 70.0, 70)]
    [InlineData(70.0, null, 70)]
    [InlineData(null, null, 1)]
    [InlineData(5.0, -3600.0, 1)]
    [InlineData(1e9, 2e9, 31_536_000)]
    public void One_epoch_is_skipped_for_each_second_since_the_later_time(double? storedAgo, double? rowAgo, int expected)
    {
        Assert.Equal(expected, EpochSkip.Count(Ago(storedAgo), Ago(rowAgo), s_now));

        static DateTimeOffset? Ago(double? seconds) => seconds is null ? null : s_now.AddSeconds(-seconds.Value);
    }

    /// <summary>The service begins epochs as fast as it may, and returns to any earlier state of its present history.</summary>
    [Fact]
    public void Each_successor_begins_above_all_epochs_of_the_lost_ones()
    {
        var random = new Random(1);
        var now = s_now;
        List<State> history = [new(Epoch: 1, Began: now, Current: now)];
        int highest = 1;
        for (int step = 0; step < 100_000; step++)
        {
            now += TimeSpan.FromMilliseconds(random.Next(2) * random.Next(1200));
            var last = history[^1];
            if (random.Next(8) > 0)
            {
                bool mayBegin = now - last.Began >= EpochSkip.MinEpochLength;
                history.Add(mayBegin ? new State(last.Epoch + 1, now, now) : last with { Current = now });
            }
            else
            {
                int lost = random.Next(Math.Min(history.Count, 12));
                history.RemoveRange(history.Count - lost, lost);
                now += EpochSkip.Pause;
                int epoch = history[^1].Epoch + EpochSkip.Count(history[^1].Current, lastRow: null, now);
                Assert.True(epoch > highest, $"step {step}: {epoch} follows {highest}");
                history.Add(new State(epoch, now, now));
            }
            highest = history[^1].Epoch;
        }
    }

    private sealed record State(int Epoch, DateTimeOffset Began, DateTimeOffset Current);
}
