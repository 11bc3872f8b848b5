using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Tests.Replicas.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Checkpoints;

public sealed class CheckpointerTests : CheckpointTest
{
    [Trait("Length", "long")]
    [Fact]
    public async Task Checkpoint_advances_and_log_is_trimmed_during_writes()
    {
        await RestartAsync(_eager);
        long tail = 0;
        for (int round = 0; tail <= 50; round++)
        {
            Assert.True(round < 60);
            await ChurnAsync(TimeSpan.FromSeconds(1));
            await TrimmedAsync();
            tail = TailPosition();
        }
        string before = Describe();
        // The checkpoint contains everything, and a silo can start from it.
        Assert.Equal(before, await DescribeCheckpointAsync());
        await RestartAsync(null);
        Assert.Equal(before, Describe());
        Assert.Equal(tail, FirstPosition());
        await SetAsync(1);
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Restart_restores_state_from_checkpoint_and_log()
    {
        for (int life = 0; life < 4; life++)
        {
            await RestartAsync(life % 2 == 0 ? _eager : null);
            await ChurnAsync(TimeSpan.FromMilliseconds(150));
            if (life == 2)
                await CheckpointedAsync();
            string before = Describe();
            await RestartAsync(null);
            Assert.Equal(before, Describe());
        }
    }

    [Fact]
    public async Task Checkpoint_contains_sessions_and_their_ephemerals()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        await _silo.Znode("/e").CreateAsync(new ZnodeCreation(null, CreateMode.Ephemeral), ticket);
        var other = await _silo.OpenSessionAsync(2);
        other = (await _silo.Session(2).AttachAsync(other.Password, new SessionOpening(20_000)))!;
        await RestartAsync(_eager);
        await SetAsync(1);
        await CheckpointedAsync();
        await RestartAsync(null);

        Assert.True(await _silo.Session(2).PingAsync(other.AttachZxid));
        Assert.Equal(20_000, _silo.Replica.State.Sessions[2].TimeoutMilliseconds);
        Assert.Null(await _silo.Session(2).AttachAsync(new byte[16], new SessionOpening(20_000)));
        Assert.NotNull(await _silo.Session(2).AttachAsync(other.Password, new SessionOpening(20_000)));
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        Assert.Null(await _silo.Znode("/e").ExistsAsync());
    }

    [Fact]
    public async Task Checkpoint_contains_stored_responses_of_open_sessions()
    {
        var ticket = await _silo.OpenSessionAsync(1);
        var caller = new Caller(1, ticket.AttachZxid, []);
        var first = await NumberedAsync(caller, 1, 1, Writes.Create("/a-", mode: CreateMode.PersistentSequential));
        await NumberedAsync(caller, 2, 1, Writes.Set("/a-0000000000", "2"));
        var last = await NumberedAsync(caller, 3, 2, Writes.Set("/a-0000000000", "3"));
        await RestartAsync(_eager);
        await SetAsync(1);
        await CheckpointedAsync();
        string before = Describe();
        Assert.Equal(before, await DescribeCheckpointAsync());
        await RestartAsync(null);
        Assert.Equal(before, Describe());
        Assert.Equal(last.Stat, (await NumberedAsync(caller, 3, 3, Writes.Set("/a-0000000000", "3"))).Stat);
        Assert.Equal(ErrorCode.HistoryLost, (await NumberedAsync(caller, 1, 1, Writes.Create("/a-"))).Error);
        Assert.Equal("/a-0000000000", first.Path);

        // The responses are deleted with the session.
        await _silo.Session(1).CloseAsync(ticket.AttachZxid);
        await RestartAsync(_eager);
        await SetAsync(1);
        await CheckpointedAsync();
        Assert.Equal(Describe(), await DescribeCheckpointAsync());
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Trimming_keeps_configured_bytes_of_log()
    {
        const int Kept = 100 * RowBytes;
        await RestartAsync(_eager with { LogRetention = Kept });
        await SetAsync(400);
        await CheckpointedAsync();
        await Wait.UntilAsync(() => FirstPosition() > 200, "the log is trimmed");
        await SetAsync(1);
        await CheckpointedAsync();
        // Trimming starts when the log exceeds the limit by a quarter, and keeps whole rows.
        Assert.True(FirstPosition() <= await _silo.Log.FindFirstOfLastAsync(Kept, default));
        Assert.True(FirstPosition() >= await _silo.Log.FindFirstOfLastAsync(Kept * 3 / 2, default));
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(1, 3)]
    [InlineData(8, 1)]
    [InlineData(40, 3)]
    public async Task Steps_are_long_enough_to_write_a_busy_large_znode_rarely(int znodes, int steps)
    {
        byte[] data = new byte[1_000_000];
        for (int i = 0; i < 40; i++)
        {
            var znode = _silo.Znode($"/large-{i % znodes}");
            await (i < znodes ? znode.CreateAsync(new ZnodeCreation(data)) : (Task)znode.SetAsync(data));
        }
        var counted = new FlushedCheckpoint(_silo.Checkpoint);
        var checkpointer = Defaults.Checkpointer(
            _silo.Log, counted, _silo.Replica, _silo.Cluster, new() { StopTimeout = TimeSpan.FromMinutes(1) }, TimeProvider.System);
        await Wait.UntilAsync(() => _silo.Replica.Tail.Position == TailPosition(), "the last row is applied");
        await checkpointer.FinishAsync(default);
        Assert.Equal(steps, counted.Advances);
        Assert.Equal(Describe(), await DescribeCheckpointAsync());
    }

    [Fact]
    public async Task Rows_of_previous_incarnation_are_trimmed()
    {
        await SetAsync(200);
        await RestartAsync(_eager with { LogRetention = 50 * RowBytes });
        await SetAsync(1);
        await CheckpointedAsync();
        await Wait.UntilAsync(() => FirstPosition() > 100, "the log is trimmed");
    }

    [Fact]
    public async Task Rows_are_trimmed_only_after_checkpoint_is_flushed()
    {
        var flushed = new FlushedCheckpoint(_silo.Checkpoint);
        var early = new List<long>();
        int trims = 0;
        _log.Trim = async trim =>
        {
            bool more = await trim();
            trims++;
            // The last row of the checkpoint is kept too, because a start compares it with the log.
            if (FirstPosition() > flushed.Durable)
                early.Add(FirstPosition());
            return more;
        };
        var checkpointer = Defaults.Checkpointer(_log, flushed, _silo.Replica, _silo.Cluster, _eager, TimeProvider.System);
        using var stopping = new CancellationTokenSource();
        var running = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        for (int round = 0; Volatile.Read(ref trims) < 10; round++)
        {
            Assert.True(round < 100);
            await ChurnAsync(TimeSpan.FromMilliseconds(50));
            await CheckpointedAsync();
        }
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
        Assert.Empty(early);
    }

    [Fact]
    public async Task Kill_between_advance_and_trim_loses_nothing()
    {
        await RestartAsync(_eager);
        await ChurnAsync(TimeSpan.FromMilliseconds(300));
        await TrimmedAsync();
        using var killed = new TempFolder();
        var copied = new TaskCompletionSource();
        _log.Trim = trim =>
        {
            // The files that a process leaves if it is killed now.
            if (!copied.Task.IsCompleted)
                DataFiles.Copy(_folder.Path, killed.Path);
            copied.TrySetResult();
            return trim();
        };
        await SetAsync(1);
        await Wait.ForAsync(copied.Task);
        string before = Describe();

        await using (var next = await SiloInProcess.StartAsync(killed.Path))
        {
            Assert.Equal(before, next.Replica.State.Describe("c"));
            Assert.True(await next.Log.ReadFirstPositionAsync(default) < next.Replica.Tail.Position);
            Assert.Equal(next.Replica.Tail.Position, (await next.Checkpoint.ReadStateAsync(default)).Position);
        }
        await using (var next = await SiloInProcess.StartAsync(killed.Path, new SiloSettings { CheckpointOptions = _eager }))
        {
            await next.Writer.WriteAsync(Caller.Service, Writes.Set("/", "after the restart"));
            await Wait.UntilAsync(
                () => next.Log.ReadFirstPositionAsync(default).AsTask().Result == next.Replica.Tail.Position, "it trims");
        }
    }

    [Theory]
    [InlineData(1L << 40, 0, 0, 0)]
    [InlineData(1L << 40, 5, 1, 15)]
    [InlineData(1L << 40, 60, 30, 30)]
    [InlineData(1, 60, 0, 0)]
    [InlineData(1L << 40, 60, 5_000, 5_000, 100_000)]
    public async Task Pause_after_a_step_depends_on_lag_and_writes(
        long mostBytesBehind, int writes, int minPause, int maxPause, int stepTime = 10)
    {
        for (int row = 0; row < 6; row++)
        {
            var creations = Enumerable.Range(0, 1800).Select(i => Writes.Create($"/n{row}-{i}"));
            await _silo.Writer.WriteAsync(Caller.Service, Writes.Multi([.. creations]));
        }
        // The replica counts the bytes of a row after it has updated its tail.
        long bytes = (await _silo.Log.ReadAsync(default, default).ToListAsync()).Sum(static row => row.Body.Length);
        await Wait.UntilAsync(() => _silo.Replica.AppliedBytes == bytes, "the whole log is applied");
        var time = new PauseRecordingTimeProvider(_eager.PollInterval);
        int steps = 0;
        TimeSpan? firstPause = null;
        var log = new FaultyLog(_log)
        {
            BeforeRead = async () =>
            {
                time.Advance(TimeSpan.FromMilliseconds(stepTime));
                if (steps++ > 0)
                    firstPause ??= time.Pauses.FirstOrDefault();
                else
                    await SetAsync(writes);
                await AppliedAsync();
            },
        };
        var checkpointer = Defaults.Checkpointer(
            log, _silo.Checkpoint, _silo.Replica, _silo.Cluster,
            _eager with { MaxThrottledLagBytes = mostBytesBehind, LogRetention = 1 << 30 }, time);
        using var stopping = new CancellationTokenSource();
        var running = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        await CheckpointedAsync();
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
        Assert.InRange(firstPause!.Value.TotalMilliseconds, minPause, maxPause);
    }

    [Fact]
    public async Task Checkpoint_catches_up_when_idle()
    {
        await RestartAsync(new CheckpointOptions
        {
            PollInterval = TimeSpan.FromMilliseconds(2),
            MaxAge = TimeSpan.FromHours(1),
            IdleDelay = TimeSpan.FromMilliseconds(50),
        });
        for (int round = 0; round < 3; round++)
        {
            await SetAsync(1);
            await CheckpointedAsync();
        }
    }

    [Fact]
    public async Task Orderly_stop_completes_checkpoint()
    {
        await SetAsync(3);
        await AppliedAsync();
        long before = (await _silo.Checkpoint.ReadStateAsync(default)).Position;
        // Neither a follower nor a checkpointer without time does it.
        var leader = SiloRecords.Participant(1, 1);
        var follower = new ClusterView(_silo.Replica.Identity, SiloRole.Participant, [leader]);
        await Finisher(follower, new CheckpointOptions()).FinishAsync(default);
        await Finisher(_silo.Cluster, new CheckpointOptions()).FinishAsync(new CancellationToken(canceled: true));
        Assert.Equal(before, (await _silo.Checkpoint.ReadStateAsync(default)).Position);
        Assert.True(before < TailPosition());

        await Finisher(_silo.Cluster, new CheckpointOptions()).FinishAsync(default);
        Assert.Equal(TailPosition(), (await _silo.Checkpoint.ReadStateAsync(default)).Position);
        Assert.Equal(Describe(), await DescribeCheckpointAsync());
    }

    [Fact]
    public async Task Trimming_is_retried_after_full_disk()
    {
        await RestartAsync(_eager);
        int trims = 0;
        _log.Trim = trim => Interlocked.Increment(ref trims) <= 3 ? throw new LogUnavailableException("full") : trim();
        await Wait.UntilAsync(
            async () =>
            {
                await SetAsync(1);
                return Volatile.Read(ref trims) > 0;
            },
            "the log is trimmed");
        // Without further writes.
        await Wait.UntilAsync(() => Volatile.Read(ref trims) > 3, "it tries to trim again");
        await CheckpointedAsync();
        await SetAsync(1);
        await TrimmedAsync();
    }

    [Fact]
    public async Task Corrupt_log_stops_checkpointer()
    {
        _log.Trim = _ => throw new LogCorruptException("damaged");
        var checkpointer = Defaults.Checkpointer(_log, _silo.Checkpoint, _silo.Replica, _silo.Cluster, _eager, TimeProvider.System);
        using var stopping = new CancellationTokenSource();
        var running = checkpointer.RunAsync(stopping.Token);
        await SetAsync(3);
        await Assert.ThrowsAsync<LogCorruptException>(() => Wait.ForAsync(running));
    }

    [Fact]
    public async Task Two_checkpointers_apply_each_row_once()
    {
        using var stopping = new CancellationTokenSource();
        var running = new List<Task>();
        for (int i = 0; i < 2; i++)
        {
            var checkpointer = Defaults.Checkpointer(
                _log, _silo.Checkpoint, _silo.Replica, _silo.Cluster, _eager, TimeProvider.System);
            running.Add(Task.Run(() => checkpointer.RunAsync(stopping.Token)));
        }
        await ChurnAsync(TimeSpan.FromMilliseconds(500));
        await CheckpointedAsync();
        string before = Describe();
        Assert.Equal(before, await DescribeCheckpointAsync());
        await stopping.CancelAsync();
        await Wait.ForAsync(Task.WhenAll(running));
    }

    [Fact]
    public async Task Follower_advances_checkpoint_if_leader_does_not()
    {
        var leader = SiloRecords.Participant(1, 1);
        var follower = new ClusterView(_silo.Replica.Identity, SiloRole.Participant, [leader]);
        using var stopping = new CancellationTokenSource();
        var running = RunAsync(follower, stopping.Token);
        await SetAsync(3);
        await CheckpointedAsync();
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    [Fact]
    public async Task Observer_never_advances_checkpoint()
    {
        using var stopping = new CancellationTokenSource();
        var checkpointer = Finisher(new ClusterView(_silo.Replica.Identity, SiloRole.Observer, []), _eager);
        var observer = Task.Run(() => checkpointer.RunAsync(stopping.Token));
        long before = (await _silo.Checkpoint.ReadStateAsync(default)).Position;
        // Each poll begins by measuring the lag. So the poll that has found the first writes has ended when the next are found.
        for (int round = 0; round < 2; round++)
        {
            await SetAsync(3);
            await Wait.UntilAsync(() => checkpointer.Lag == checkpointer.CurrentLag, "the writes are found");
        }
        Assert.Equal(before, (await _silo.Checkpoint.ReadStateAsync(default)).Position);
        await stopping.CancelAsync();
        await Wait.ForAsync(observer);
    }

    private Task AppliedAsync() => Wait.UntilAsync(() => _silo.Replica.Tail.Position == TailPosition(), "the whole log is applied");

    private Task RunAsync(ClusterView cluster, CancellationToken cancellationToken)
    {
        var checkpointer = Defaults.Checkpointer(_log, _silo.Checkpoint, _silo.Replica, cluster, _eager, TimeProvider.System);
        return Task.Run(() => checkpointer.RunAsync(cancellationToken), CancellationToken.None);
    }

    private Checkpointer Finisher(ClusterView cluster, CheckpointOptions pace) =>
        Defaults.Checkpointer(_log, _silo.Checkpoint, _silo.Replica, cluster, pace, TimeProvider.System);
}
