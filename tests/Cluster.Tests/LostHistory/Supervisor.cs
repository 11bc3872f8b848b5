using System.Collections.Concurrent;

namespace Coordination.Cluster.Tests.LostHistory;

/// <summary>Starts each silo again that has exited, as systemd or Kubernetes does.</summary>
internal sealed class Supervisor : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    public Supervisor(ITestCluster cluster) => _running = Task.WhenAll(cluster.Silos.Select(RunAsync));

    public ConcurrentQueue<(int Code, string Output)> Exits { get; } = new();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync(SiloProcess silo)
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (silo.HasExited)
            {
                var exit = (await silo.WaitForExitAsync(Wait.Timeout), silo.Output);
                silo.LaunchAgain();
                Exits.Enqueue(exit);
            }
            await Task.Delay(Wait.Short);
        }
    }
}
