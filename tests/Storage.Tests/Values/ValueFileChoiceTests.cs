using Coordination.Storage.Values;

namespace Coordination.Storage.Tests.Values;

public sealed class ValueFileChoiceTests
{
    [Theory]
    [InlineData(0.1, 128, 128)]
    [InlineData(2, 320, 160)]
    [InlineData(10, 1600, 800)]
    [InlineData(26, 2048, 2048)]
    public void Threshold_follows_the_time_of_a_flush(double milliseconds, int loneKilobytes, int queuedKilobytes)
    {
        var choice = new ValueFileChoice(ValueFileOptions.On);
        for (int i = 0; i < 200; i++)
            choice.Committed([Row(1)], hasReferences: false, TimeSpan.FromMilliseconds(milliseconds));
        Assert.Empty(choice.Choose([Row(loneKilobytes - 1)]));
        Assert.Single(choice.Choose([Row(loneKilobytes)]));
        Assert.Empty(choice.Choose([Row(64), Row(queuedKilobytes - 65)]));
        Assert.Equal(2, choice.Choose([Row(64), Row(queuedKilobytes - 64)]).Count);
    }

    [Fact]
    public void One_stall_and_large_commits_do_not_count_as_a_slow_disk()
    {
        var choice = new ValueFileChoice(ValueFileOptions.On);
        choice.Committed([Row(1)], hasReferences: false, TimeSpan.FromSeconds(5));
        for (int i = 0; i < 200; i++)
            choice.Committed([Row(64)], hasReferences: false, TimeSpan.FromMilliseconds(20));
        Assert.Single(choice.Choose([Row(400)]));
    }

    [Fact]
    public void No_row_is_chosen_without_the_option() =>
        Assert.Empty(new ValueFileChoice(ValueFileOptions.Off).Choose([Row(4096)]));

    private static LogRow Row(int kilobytes) => new(1, 1, 1, new byte[kilobytes << 10], Checksum: 0);
}
