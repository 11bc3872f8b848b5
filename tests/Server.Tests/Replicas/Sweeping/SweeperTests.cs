using Coordination.Engine.Requests;
using Coordination.Engine.Tree;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Server.Cluster;
using Coordination.Server.Sweeping;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Replicas.Cluster;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Sweeping;

public sealed class SweeperTests : IAsyncLifetime
{
    private static readonly CheckpointOptions _eager = new()
    {
        PollInterval = TimeSpan.FromMilliseconds(2),
        MaxLagBytes = 1,
        MaxAge = TimeSpan.Zero,
    };

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private SiloInProcess _silo = null!;

    public async ValueTask InitializeAsync() => await StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Sweep_removes_only_unused_znodes()
    {
        await CreateAsync("/never", CreateMode.Container);
        await CreateAsync("/used", CreateMode.Container);
        await CreateAsync("/used/a", CreateMode.Persistent);
        await CreateUnusedContainerAsync("/unused");
        await CreateAsync("/short", CreateMode.PersistentWithTimeToLive, 10);
        await CreateAsync("/long", CreateMode.PersistentWithTimeToLive, 1000);
        _time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal(1, await SweepAsync());
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await SweepAsync());
        Assert.Equal(0, await SweepAsync());
        Assert.Equal(["long", "never", "used", "zookeeper"], (await _silo.Znode("/").GetChildrenAsync()).Names);
        Assert.Equal(3, _silo.Replica.State.ExpiringZnodes.Count);
    }

    [Fact]
    public async Task Never_used_container_is_removed_after_limit()
    {
        await CreateAsync("/used", CreateMode.Container);
        await CreateAsync("/used/a", CreateMode.Persistent);
        await CreateAsync("/never", CreateMode.Container);
        await CreateAsync("/set", CreateMode.Container);
        var sweeper = SweeperOf(new SweepOptions { MaxPerMinute = 1_000_000, MaxNeverUsed = TimeSpan.FromMilliseconds(10) });
        _time.Advance(TimeSpan.FromMilliseconds(10));
        await _silo.Znode("/set").SetAsync([1]);
        Assert.Equal(0, await SweepAsync(sweeper));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await SweepAsync(sweeper));
        Assert.Equal(["set", "used", "zookeeper"], (await _silo.Znode("/").GetChildrenAsync()).Names);
        _time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal(1, await SweepAsync(sweeper));
        Assert.Equal(["used", "zookeeper"], (await _silo.Znode("/").GetChildrenAsync()).Names);
    }

    [Fact]
    public async Task Sweep_respects_maximum_rate()
    {
        for (int i = 0; i < 25; i++)
            await CreateUnusedContainerAsync($"/c{i}");
        var sweeper = SweeperOf(new SweepOptions { MaxPerMinute = 6000 });
        var sweep = sweeper.SweepAsync(default);
        // Ten at once, then a pause of 10 ms for each.
        foreach (var (left, milliseconds) in ((int, int)[])[(15, 100), (5, 100), (0, 50)])
        {
            var pause = TimeSpan.FromMilliseconds(milliseconds);
            await Wait.UntilAsync(() => _time.IsAnySetTo(pause) || sweep.IsCompleted, "the sweeper pauses");
            Assert.Equal(left, _silo.Replica.State.ExpiringZnodes.Count);
            Assert.False(sweep.IsCompleted);
            _time.Advance(pause);
        }
        Assert.Equal(25, await Wait.ForAsync(sweep));
    }

    [Fact]
    public async Task Sweeper_runs_at_interval_until_stopped()
    {
        using var stopping = new CancellationTokenSource();
        // No other timer of the silo has this length.
        var interval = TimeSpan.FromSeconds(61);
        await CreateUnusedContainerAsync("/c");
        var running = SweeperOf(new SweepOptions { Interval = interval }).RunAsync(stopping.Token);
        await WaitForTimerOrRemovalAsync(interval);
        _time.Advance(interval - TimeSpan.FromSeconds(1));
        Assert.True(_time.IsAnySetTo(interval));
        Assert.Equal(1, _silo.Replica.State.ExpiringZnodes.Count);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Wait.UntilAsync(() => _silo.Replica.State.ExpiringZnodes.Count == 0, "the sweep has run");
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    [Fact]
    public async Task Only_leader_sweeps()
    {
        using var stopping = new CancellationTokenSource();
        var self = SiloRecords.Participant(2, 2);
        var cluster = new ClusterView(self.Identity, SiloRole.Participant, [SiloRecords.Participant(1, 1), self]);
        var sweeper = new Sweeper(
            _silo.Replica, _silo.Writer, cluster, new SweepOptions { Interval = TimeSpan.FromMinutes(1) }, _time,
            NullLogger<Sweeper>.Instance, new BackgroundTasks(_time));
        var running = sweeper.RunAsync(stopping.Token);
        await CreateUnusedContainerAsync("/c");
        _time.Advance(TimeSpan.FromMinutes(1));
        await WaitForTimerOrRemovalAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(1, _silo.Replica.State.ExpiringZnodes.Count);
        cluster.Update([self]);
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return _silo.Replica.State.ExpiringZnodes.Count == 0;
            },
            "the sweep has run");
        await stopping.CancelAsync();
        await Wait.ForAsync(running);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Containers_and_ttl_znodes_survive_restart(bool isFolded)
    {
        await RestartAsync(isFolded ? _eager : null);
        await CreateUnusedContainerAsync("/c");
        await CreateAsync("/t", CreateMode.PersistentWithTimeToLive, 10);
        await CreateAsync("/s-", CreateMode.PersistentSequentialWithTimeToLive, EphemeralType.MaxTimeToLive);
        if (isFolded)
            await Wait.UntilAsync(() => _silo.Checkpointer.Lag == 0, "the checkpoint has caught up");
        await RestartAsync(null);
        Assert.Equal(3, _silo.Replica.State.ExpiringZnodes.Count);
        Assert.Equal(0, _silo.Replica.State.EphemeralCount);
        Assert.Equal(1, await SweepAsync());
        _time.Advance(TimeSpan.FromMilliseconds(11));
        Assert.Equal(1, await SweepAsync());
        Assert.Equal(["s-0000000002", "zookeeper"], (await _silo.Znode("/").GetChildrenAsync()).Names);
    }

    [Fact]
    public async Task Session_id_cannot_be_a_reserved_owner()
    {
        foreach (long id in (long[])[EphemeralType.Container, EphemeralType.OfTimeToLive(5), -1])
        {
            var open = new OpenSessionOperation(id, new byte[16], 10_000, Guid.NewGuid());
            Assert.Equal(ErrorCode.BadArguments, (await _silo.Writer.WriteAsync(Caller.Service, open)).Error);
        }
    }

    private async Task StartAsync(CheckpointOptions? pace = null) =>
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { Time = _time, CheckpointOptions = pace });

    private async Task RestartAsync(CheckpointOptions? pace)
    {
        await _silo.DisposeAsync();
        await StartAsync(pace);
    }

    private Sweeper SweeperOf(SweepOptions pace) =>
        new(_silo.Replica, _silo.Writer, _silo.Cluster, pace, _time, NullLogger<Sweeper>.Instance, new BackgroundTasks(_time));

    private Task<int> SweepAsync() => SweepAsync(SweeperOf(new SweepOptions { MaxPerMinute = 1_000_000 }));

    private async Task<int> SweepAsync(Sweeper sweeper)
    {
        var sweep = sweeper.SweepAsync(default);
        while (!sweep.IsCompleted)
        {
            await Task.WhenAny(sweep, Task.Delay(2));
            // A short time, in which nothing else is due.
            _time.Advance(TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond / 10));
        }
        return await sweep;
    }

    private Task WaitForTimerOrRemovalAsync(TimeSpan interval) => Wait.UntilAsync(
        () => _time.IsAnySetTo(interval) || _silo.Replica.State.ExpiringZnodes.Count == 0, "the sweeper has set its timer");

    private async Task CreateUnusedContainerAsync(string path)
    {
        await CreateAsync(path, CreateMode.Container);
        await CreateAsync($"{path}/child", CreateMode.Persistent);
        await _silo.Znode($"{path}/child").DeleteAsync();
    }

    private Task CreateAsync(string path, CreateMode mode, long? timeToLive = null) =>
        _silo.Znode(path).CreateAsync(new ZnodeCreation(null, mode, TimeToLiveMilliseconds: timeToLive));
}
