using System.Collections.Concurrent;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>A client for each silo that creates znodes, whatever happens to the silos, and records the acknowledged ones.</summary>
internal sealed class Writers : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly EnsembleCluster _ensemble;
    private readonly Task _writing;
    private int _number;

    public Writers(EnsembleCluster ensemble, int dataLength = 10)
    {
        _ensemble = ensemble;
        _writing = Task.WhenAll(ensemble.EndPoints.Select(silo => Task.Run(() => WriteAsync(silo, new byte[dataLength]))));
    }

    public Task WaitForMoreAsync(int count = 10)
    {
        int target = _acknowledged.Count + count;
        return EnsembleChecks.EventuallyAsync(
            () => Task.FromResult(_acknowledged.Count >= target),
            () => $"no writes are acknowledged: {_writing.Exception}{_ensemble.Output}");
    }

    /// <summary>Stops writing, and checks that the silos have all acknowledged znodes, and the same others.</summary>
    public async Task VerifyAsync(IEnumerable<SiloProcess> silos)
    {
        await DisposeAsync();
        var lists = new List<IReadOnlyList<string>>();
        foreach (var silo in silos)
            lists.Add(await silo.ListAsync());
        if (_acknowledged.Except(lists[0]).ToList() is [var first, ..] lost)
            throw new BrokenPromiseException($"{lost.Count} acknowledged znodes are lost, first {first}{_ensemble.Output}");
        Assert.All(lists, list => Assert.Equal(lists[0].Order(), list.Order()));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _writing;
    }

    private async Task WriteAsync(System.Net.IPEndPoint silo, byte[] data)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await using var client = await RawZooKeeperClient.ConnectAsync(
                    silo, new() { ConnectTimeout = TimeSpan.FromSeconds(3) });
                for (; !_stopping.IsCancellationRequested; await Task.Delay(10))
                {
                    string name = $"w{Interlocked.Increment(ref _number)}";
                    if (!(await client.CreateAsync($"/{name}", data)).IsOk)
                        break;
                    _acknowledged.Enqueue(name);
                }
            }
            catch (Exception failure) when (failure is ConnectionLostException or TimeoutException)
            {
                await Task.Delay(100);
            }
        }
    }
}
