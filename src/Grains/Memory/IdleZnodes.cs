using System.Collections.Concurrent;
using Coordination.Server.Background;
using Coordination.Server.Memory;
using Microsoft.Extensions.Hosting;

namespace Coordination.Grains.Memory;

/// <summary>Bounds and counts the activations of znode grains without subscribers.</summary>
/// <remarks>An activation takes several kilobytes, and saves only its own creation. Orleans would keep each for 15 minutes, and so
/// fill the memory with those of a queue's deleted items.</remarks>
internal sealed class IdleZnodes(
    TimeProvider time, ActivationMemory activations, MemoryMonitor memory, BackgroundTasks tasks)
    : BackgroundService
{
    public const int MaxCount = 2000;

    // Not 0: the concurrent calls of a busy path would otherwise meet one leaving activation after another, and Orleans forwards a
    // call only twice.
    private const int MaxCountUnderPressure = 100;
    private const int MaxIdleSeconds = 10;
    private const int ChecksPerActivation = 4;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<ZnodeGrain> _oldestFirst = new();
    private int _count;

    public bool IsUnderPressure => memory.IsAboveSoftLimit;

    /// <summary>Adds a grain that has no subscribers, and is not here.</summary>
    public void Add(ZnodeGrain grain)
    {
        activations.Add(grain.Weight);
        _oldestFirst.Enqueue(grain);
        int excess = Interlocked.Add(ref _count, grain.Weight) - (IsUnderPressure ? MaxCountUnderPressure : MaxCount);
        Check(Math.Min(excess, ChecksPerActivation * grain.Weight), static other => !other.IsBusy);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var task = tasks.Get("deactivation of idle grains");
        while (!stoppingToken.IsCancellationRequested)
        {
            task.Progressed(_interval);
            await Polling.PauseAsync(_interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            int maxIdle = IsUnderPressure ? 0 : MaxIdleSeconds;
            Check(_oldestFirst.Count, grain => !grain.IsBusy && grain.IdleSeconds++ >= maxIdle);
        }
        // The silo continues without Orleans.
        task.Idle();
    }

    private void Check(int count, Func<ZnodeGrain, bool> mayLeave)
    {
        for (; count > 0 && _oldestFirst.TryDequeue(out var grain); count--)
        {
            if (!mayLeave(grain))
            {
                _oldestFirst.Enqueue(grain);
                continue;
            }
            Interlocked.Add(ref _count, -grain.Weight);
            activations.Add(-grain.Weight);
            grain.LeaveIfIdle();
        }
    }
}
