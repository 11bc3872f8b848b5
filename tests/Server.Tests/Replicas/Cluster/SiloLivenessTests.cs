using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Coordination.Server.Tests.Replicas.Sessions;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>Which sessions a silo adopts when others live, leave or die.</summary>
public sealed class SiloLivenessTests : IAsyncLifetime
{
    private const int Many = 1000;

    private readonly Guid _self = Guid.NewGuid(), _other = Guid.NewGuid();
    private readonly ManualTimeProvider _time = new();
    private readonly SiloLease _lease = new(TimeSpan.FromSeconds(10));
    private readonly CancellationTokenSource _stopping = new();
    private readonly TestSiloTable _silos;
    private readonly ServingPermission _permission;
    private readonly SessionTracker _tracker;
    private readonly SessionState _sessions;
    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly SiloLiveness _liveness;
    private Task _running = Task.CompletedTask;

    public SiloLivenessTests()
    {
        _silos = new TestSiloTable(_self);
        var tick = TimeSpan.FromSeconds(2);
        _permission = new ServingPermission(tick, _time);
        _tracker = new SessionTracker(_self, tick, _permission);
        _sessions = new SessionState(_tracker);
        _replica = new Replica(_self, _sessions.State, default);
        _pipeline = Defaults.Pipeline(_replica, _time);
        _liveness = new SiloLiveness(
            _silos, new LogTailReader(new MemoryLog(), _replica, _pipeline, _time), _replica, _tracker,
            _permission, new ClusterView(_self, SiloRole.Participant, []), _lease, _time, NullLogger<SiloLiveness>.Instance,
            new BackgroundTasks(_time), new VanishedSilos(_lease, _time), new SiloTableTimes());
        Open(1, Many, _other);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Wait.ForAsync(_running);
        _stopping.Dispose();
        _pipeline.Dispose();
    }

    [Fact]
    public async Task Sessions_of_silo_with_heartbeat_are_not_adopted()
    {
        _silos.Enter(_other);
        Start();
        for (int beat = 0; beat < 20; beat++)
        {
            _silos.Beat(_other);
            await SendHeartbeatAsync();
        }
        Assert.Equal(0, _tracker.Count);
        Assert.True(_silos.IsEntered(_other));
    }

    [Fact]
    public async Task Sessions_of_unregistered_silo_are_adopted_at_once()
    {
        Start();
        await AdoptedAsync(Many);
        // Also sessions whose attachment is read later.
        Open(Many + 1, 2 * Many, _other);
        await SendHeartbeatAsync();
        await AdoptedAsync(2 * Many);
    }

    [Fact]
    public async Task Sessions_of_dead_silo_are_adopted_after_heartbeat_timeout()
    {
        _silos.Enter(_other);
        Start();
        // From the first check to the last one at which the silo may still be alive.
        int beats = (int)(_lease.HeartbeatTimeout / _lease.HeartbeatInterval);
        for (int beat = 1; beat < beats; beat++)
        {
            await SendHeartbeatAsync();
            Assert.Equal(0, _tracker.Count);
        }
        await SendHeartbeatAsync();
        await Wait.UntilAsync(() => !_silos.IsEntered(_other), "the silo is removed");
        await AdoptedAsync(Many);
    }

    private void Start()
    {
        _running = _liveness.RunAsync(_stopping.Token);
        Assert.Equal(1, _silos.Beats);
    }

    // The silo has confirmed the end of the log, so it is not stalled.
    private async Task SendHeartbeatAsync()
    {
        int before = _silos.Beats;
        _permission.SetFreshUntil(long.MaxValue);
        _time.Advance(_lease.HeartbeatInterval);
        await Wait.UntilAsync(() => _silos.Beats > before, "the heartbeat is sent");
    }

    private Task AdoptedAsync(int count) =>
        Wait.UntilAsync(() => _tracker.Count == count, $"{count} sessions are adopted");

    private void Open(long first, long last, Guid silo)
    {
        using (_replica.Lock.EnterWrite())
        {
            for (long id = first; id <= last; id++)
                _sessions.Open(id, 30_000, silo);
        }
    }
}
