using Coordination.Server.Checkpoints;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

public sealed class CheckpointLagTests
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData(32, 4, false, 192)]
    [InlineData(16, 1, false, 16)]
    [InlineData(10, 10, false, 80)]
    [InlineData(40, 16, true, 128)]
    public void Only_replaced_large_values_make_the_checkpoint_lazy(int read, int written, bool isFull, int megabytes)
    {
        var lag = new CheckpointLag(new(), isShared: false);
        lag.Stepped(read * Megabyte, written * Megabyte, isFull);
        Assert.Equal(megabytes, FindMegabytes(lag));
    }

    [Fact]
    public void Added_lag_is_at_most_the_retention() =>
        Assert.Equal(32 + 5, FindMegabytes(AfterLargeSets(new() { LogRetention = 5 * Megabyte })));

    [Fact]
    public void Many_entries_end_the_longer_wait() =>
        Assert.Equal(32, FindMegabytes(AfterLargeSets(new()), CheckpointLag.MaxLazyEntries));

    [Fact]
    public void Checkpoint_in_a_database_is_never_lazy() => Assert.Equal(32, FindMegabytes(AfterLargeSets(new(), isShared: true)));

    [Fact]
    public void Full_step_ends_laziness_and_a_short_one_does_not()
    {
        var lag = AfterLargeSets(new());
        lag.Stepped(Megabyte, Megabyte, isFull: false);
        Assert.Equal(192, FindMegabytes(lag));
        lag.Stepped(Megabyte, Megabyte, isFull: true);
        Assert.Equal(16, FindMegabytes(lag));
    }

    private static CheckpointLag AfterLargeSets(CheckpointOptions options, bool isShared = false)
    {
        var lag = new CheckpointLag(options, isShared);
        lag.Stepped(32 * Megabyte, 4 * Megabyte, isFull: false);
        return lag;
    }

    private static long FindMegabytes(CheckpointLag lag, long entries = 100) =>
        lag.FindMaxBytes(isOwner: true, lag.IsLazy(entries)) / Megabyte;
}
