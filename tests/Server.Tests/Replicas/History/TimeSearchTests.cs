using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

/// <summary>Logs with a row every 100 ms, some of which were written with a wrong clock.</summary>
public sealed class TimeSearchTests
{
    private const long Hour = 3_600_000;
    private const long Start = 10 * Hour;
    private const int Rows = 300;

    [Theory]
    [InlineData(0)]
    [InlineData(Hour)]
    [InlineData(-Hour)]
    public async Task Time_of_a_correct_row_finds_it_wherever_the_clock_was_wrong(long step)
    {
        for (int first = 1; first < Rows; first += 7)
        {
            for (int end = first + 1; end < Rows; end += 23)
            {
                long[] times = [.. Enumerable.Range(0, Rows).Select(row => TimeOf(row) + (row >= first && row < end ? step : 0))];
                foreach (int row in Enumerable.Range(0, Rows).Where(row => row < first || row >= end))
                    Assert.Equal((first, end, row), (first, end, await FindAsync(times, TimeOf(row) + 50)));
            }
        }
    }

    [Fact]
    public async Task Clock_that_stays_behind_finds_its_latest_rows()
    {
        long[] times = [.. Enumerable.Range(0, Rows).Select(static row => TimeOf(row) - (row >= 100 ? 20_000 : 0))];
        Assert.Equal(Rows - 1, await FindAsync(times, times[^1] + 50));
    }

    [Fact]
    public async Task Idle_period_costs_few_reads()
    {
        int reads = 0;
        var search = new TimeSearch(Hour, row =>
        {
            reads++;
            return new(row <= 400_000 ? row : (2 * Hour) + row);
        });
        Assert.Equal(400_000, await search.FindAsync(0, 1_000_000));
        Assert.InRange(reads, 20, 64);
    }

    private static long TimeOf(int row) => Start + (row * 100L);

    private static async Task<int> FindAsync(long[] times, long time) =>
        (int)await new TimeSearch(time, row => new(times[row])).FindAsync(0, times.Length - 1);
}
