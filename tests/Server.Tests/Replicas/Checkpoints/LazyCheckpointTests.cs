using Coordination.Server.Checkpoints;
using Coordination.Server.Tests.Hosting;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

public sealed class LazyCheckpointTests : CheckpointTest
{
    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(60, 8, 0)]
    [InlineData(1, 0, 28)]
    public async Task Lazy_checkpoint_waits_for_a_timer_or_its_limit(int idleSeconds, int passedSeconds, int furtherRows)
    {
        var options = new CheckpointOptions
        {
            PollInterval = _eager.PollInterval,
            MaxLagBytes = 4 * RowBytes,
            IdleDelay = TimeSpan.FromSeconds(idleSeconds),
        };
        await SetAsync(10);
        await AppliedAsync();
        var time = new PauseRecordingTimeProvider(options.PollInterval);
        var counted = new FlushedCheckpoint(_silo.Checkpoint);
        var checkpointer = Defaults.Checkpointer(_log, counted, _silo.Replica, _silo.Cluster, options, time);
        using var stopping = new CancellationTokenSource();
        var running = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        await CheckpointedAsync();

        // More than twice the usual lag. The second poll begins after the first has decided.
        await SetAsync(20);
        await Wait.UntilAsync(() => checkpointer.Lag == 20, "the checkpoint waits");
        await SetAsync(1);
        await Wait.UntilAsync(() => checkpointer.Lag == 21, "the checkpoint still waits");
        Assert.Equal(1, counted.Advances);

        await SetAsync(furtherRows);
        int polls = 0;
        await Wait.UntilAsync(
            () =>
            {
                // The poll that has seen the last row can read the clock after the first advance.
                time.Advance(TimeSpan.FromSeconds(polls++ < 7 ? passedSeconds : 0));
                return counted.Advances == 2;
            },
            "the checkpoint advances");
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    [Fact]
    public async Task Lag_from_before_a_restart_counts_without_a_timer()
    {
        var options = new CheckpointOptions { PollInterval = _eager.PollInterval, MaxLagBytes = 4 * RowBytes };
        await SetAsync(10);
        await RestartAsync(null);
        var stoppedClock = new PauseRecordingTimeProvider(options.PollInterval);
        var checkpointer = Defaults.Checkpointer(_log, _silo.Checkpoint, _silo.Replica, _silo.Cluster, options, stoppedClock);
        Assert.InRange(checkpointer.LagBytes, 9 * RowBytes, 12 * RowBytes);

        using var stopping = new CancellationTokenSource();
        var running = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        await Wait.UntilAsync(() => checkpointer.LagBytes < RowBytes, "the checkpoint catches up");
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    private Task AppliedAsync() => Wait.UntilAsync(() => _silo.Replica.Tail.Position == TailPosition(), "the whole log is applied");
}
