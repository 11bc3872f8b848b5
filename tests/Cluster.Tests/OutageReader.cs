using System.Diagnostics;
using System.Net;

namespace Coordination.Cluster.Tests;

/// <summary>Reads continuously through a silo, and records the last response.</summary>
internal sealed class OutageReader : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private long _lastAnswered;
    private long _askedForLastAnswer;

    internal OutageReader(IPEndPoint silo) => _running = Task.Run(() => RunAsync(silo));

    internal long LastAnswered => Interlocked.Read(ref _lastAnswered);

    /// <summary>Checks that no read was answered that was sent after the lease had expired.</summary>
    /// <param name="cut">When the silo lost the log.</param>
    /// <param name="lease">The lease.</param>
    internal void AssertNotServedAfter(long cut, TimeSpan lease)
    {
        var asked = Stopwatch.GetElapsedTime(cut, Interlocked.Read(ref _askedForLastAnswer));
        Assert.True(
            asked <= lease, $"a read was answered that was asked {asked} after the log was lost, with a lease of {lease}");
    }

    /// <summary>Waits for the next response.</summary>
    internal async Task WaitUntilReadAsync()
    {
        long now = Stopwatch.GetTimestamp();
        await Wait.UntilAsync(() => LastAnswered > now, TimeSpan.FromSeconds(60), () => "no read is answered");
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync(IPEndPoint silo)
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await using var client = await RawZooKeeperClient.ConnectAsync(
                    silo, new ConnectParameters { ConnectTimeout = TimeSpan.FromSeconds(1) });
                while (!_stopping.IsCancellationRequested)
                {
                    long asked = Stopwatch.GetTimestamp();
                    if ((await client.ExistsAsync("/").WaitAsync(TimeSpan.FromSeconds(1))).IsOk)
                    {
                        Interlocked.Exchange(ref _askedForLastAnswer, asked);
                        Interlocked.Exchange(ref _lastAnswered, Stopwatch.GetTimestamp());
                    }
                    await Task.Delay(s_interval);
                }
            }
            catch (Exception e) when (e is ConnectionLostException or TimeoutException)
            {
                await Task.Delay(s_interval);
            }
        }
    }
}
