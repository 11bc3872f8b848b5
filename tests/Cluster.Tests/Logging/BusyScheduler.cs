using Coordination.Client;
using Coordination.Cluster.Tests.Clustering;
using Coordination.Cluster.Tests.Gateways;
using Coordination.Grains;

namespace Coordination.Cluster.Tests.Logging;

/// <summary>A scheduler that has calls in flight whenever a silo stops: of its session, and to znode grains.</summary>
internal sealed class BusyScheduler : IAsyncDisposable
{
    private const int Znodes = 8;

    private readonly Scheduler _scheduler;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _working;
    private long _rounds;

    private BusyScheduler(Scheduler scheduler)
    {
        _scheduler = scheduler;
        _working = WorkAsync();
    }

    public string Output => _scheduler.Output;

    public static async Task<BusyScheduler> StartAsync(ITestCluster cluster)
    {
        var scheduler = await Scheduler.StartAsync(string.Join(',', cluster.Gateways));
        await scheduler.ExpectLeadingAsync();
        return new BusyScheduler(scheduler);
    }

    /// <summary>Waits until each znode grain has responded again.</summary>
    public Task ExpectProgressAsync()
    {
        long goal = Interlocked.Read(ref _rounds) + Znodes;
        return Wait.UntilAsync(() => Interlocked.Read(ref _rounds) >= goal, () => $"the scheduler makes no progress:\n{Output}");
    }

    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        await _working;
        await _scheduler.DisposeAsync();
    }

    private async Task WorkAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (await OrleansClient.TryAsync(CallAsync))
                Interlocked.Increment(ref _rounds);
            await Task.Delay(20);
        }
    }

    private async Task CallAsync()
    {
        string path = $"/work-{_rounds % Znodes}";
        try
        {
            await _scheduler.Session.Client.SetDataAsync("/", path);
            await _scheduler.Session.TakeNumbersAsync("runs", 1);
        }
        catch (CoordinationException failure)
        {
            throw new TimeoutException("the session is not connected", failure);
        }
        await _scheduler.Grains.GetGrain<IZnodeGrain>(path).ExistsAsync().WaitAsync(TimeSpan.FromSeconds(2));
    }
}
