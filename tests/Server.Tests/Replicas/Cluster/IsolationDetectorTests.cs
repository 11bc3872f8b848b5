using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

/// <summary>A silo with a lease of ten seconds, which reached the log at the start of the test.</summary>
public sealed class IsolationDetectorTests : IAsyncLifetime
{
    private static readonly SiloLease _lease = new(TimeSpan.FromSeconds(10));

    private readonly ManualTimeProvider _time = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Others _others = new();
    private readonly ClusterView _cluster = new(Guid.NewGuid(), SiloRole.Participant, []);
    private readonly ServingPermission _permission;
    private Task _watching = Task.CompletedTask;

    public IsolationDetectorTests() => _permission = new ServingPermission(TimeSpan.FromSeconds(2), _time);

    public async ValueTask InitializeAsync()
    {
        _permission.LogResponded(_permission.Now);
        _permission.SetLeaseEnd(_lease.EndOfService(_permission.Now));
        var detector = new IsolationDetector(_permission, _lease, _cluster, _others, _time, new BackgroundTasks(_time));
        _watching = Task.Run(() => detector.RunAsync(_stopping.Token));
        await SendHeartbeatAsync(0);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    [Fact]
    public async Task Isolated_silo_stops_when_its_lease_expires()
    {
        _others.Serve = true;
        await SendHeartbeatAsync(7);
        Assert.False(_watching.IsCompleted);
        await SendHeartbeatAsync(1);
        await Assert.ThrowsAsync<SiloIsolatedException>(() => Wait.ForAsync(_watching));
    }

    [Fact]
    public async Task Silo_continues_if_no_silo_serves()
    {
        await SendHeartbeatAsync(100);
        Assert.False(_watching.IsCompleted);
        Assert.Equal(98, _others.Asked);
    }

    // Two silos that lose the database together may have reached it last at different times.
    [Fact]
    public async Task Silo_continues_if_another_serves_only_briefly_longer()
    {
        _others.Serve = true;
        await SendHeartbeatAsync(7);
        _others.Serve = false;
        await SendHeartbeatAsync(100);
        Assert.False(_watching.IsCompleted);
    }

    [Fact]
    public async Task Silo_waits_until_another_with_a_longer_tick_notices_an_outage()
    {
        _cluster.Update([SiloRecords.WithTimes(new SiloTimes(60_000, 48_000, MaxLogSilence: 12_000))]);
        _others.Serve = true;
        await SendHeartbeatAsync(17);
        Assert.False(_watching.IsCompleted);
        await SendHeartbeatAsync(1);
        await Assert.ThrowsAsync<SiloIsolatedException>(() => Wait.ForAsync(_watching));
    }

    [Fact]
    public async Task Silo_continues_if_another_recovers_earlier()
    {
        await SendHeartbeatAsync(100);
        _others.Serve = true;
        await SendHeartbeatAsync(5);
        _permission.LogResponded(_permission.Now);
        _permission.SetLeaseEnd(_lease.EndOfService(_permission.Now));
        await SendHeartbeatAsync(7);
        Assert.False(_watching.IsCompleted);
    }

    [Fact]
    public async Task Silo_continues_if_Orleans_fails()
    {
        _others.Fails = true;
        await SendHeartbeatAsync(100);
        Assert.False(_watching.IsCompleted);
    }

    [Fact]
    public async Task Silo_that_reaches_log_does_not_ask_others()
    {
        _others.Serve = true;
        for (int beat = 0; beat < 100; beat++)
        {
            _permission.LogResponded(_permission.Now);
            await SendHeartbeatAsync(1);
        }
        Assert.False(_permission.MayServe(_permission.Now));
        Assert.False(_watching.IsCompleted);
        Assert.Equal(0, _others.Asked);
    }

    private async Task SendHeartbeatAsync(int times)
    {
        for (int beat = 0; beat <= times; beat++)
        {
            if (beat > 0)
                _time.Advance(_lease.HeartbeatInterval);
            await Wait.UntilAsync(
                () => _watching.IsCompleted || _time.IsAnySetTo(_lease.HeartbeatInterval), "the silo waits for its next check");
        }
    }

    private sealed class Others : IServingSilos
    {
        public bool Serve { get; set; }

        public bool Fails { get; set; }

        public int Asked { get; private set; }

        public Task<bool> AnyOtherAsync(CancellationToken cancellationToken)
        {
            Asked++;
            return Fails ? throw new InvalidOperationException() : Task.FromResult(Serve);
        }
    }
}
