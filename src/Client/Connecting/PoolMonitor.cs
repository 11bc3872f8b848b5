using System.Numerics;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Connecting;

/// <summary>Reports a starved thread pool, which otherwise looks like servers that do not respond. All clients of the process share
/// one probe, and each logger factory gets one warning.</summary>
/// <remarks>It counts ticks instead of time, so that a pause of the process does not look like starvation.</remarks>
internal sealed partial class PoolMonitor : IThreadPoolWorkItem
{
    // A pool that adds a thread now and then serves some probes, so the late ones need not be consecutive.
    private const int WindowTicks = 10;
    private const int MinLateTicks = 6;
    private const int TicksBetweenWarnings = 120;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Dictionary<ILoggerFactory, Reader> _readers = new(ReferenceEqualityComparer.Instance);
    private ITimer? _timer;
    private bool _isProbeQueued;
    // One bit for each tick of the window, which is set if the pool had not run the probe by then.
    private uint _lateTicks;
    private long _ticks;

    internal static PoolMonitor Instance { get; } = new();

    /// <summary>Adds a client's log, until the same number of calls of <see cref="Remove"/>.</summary>
    internal void Add(ILoggerFactory loggers)
    {
        var logger = loggers.CreateLogger<CoordinationClient>();
        lock (_gate)
        {
            _readers.TryAdd(loggers, new Reader(logger));
            _readers[loggers].Clients++;
            _timer ??= TimerThread.Instance.CreateTimer(static monitor => ((PoolMonitor)monitor!).Tick(), this, s_tick, s_tick);
        }
    }

    internal void Remove(ILoggerFactory loggers)
    {
        lock (_gate)
        {
            if (--_readers[loggers].Clients == 0)
                _readers.Remove(loggers);
            if (_readers.Count > 0)
                return;
            _timer!.Dispose();
            _timer = null;
            _lateTicks = 0;
        }
    }

    void IThreadPoolWorkItem.Execute() => Volatile.Write(ref _isProbeQueued, false);

    private static void Warn(ILogger logger)
    {
        try
        {
            LogStarved(logger, ThreadPool.ThreadCount, ThreadPool.PendingWorkItemCount);
        }
        catch (Exception exception)
        {
            // The application sees the exception of its logger as an unobserved one, and the process continues.
            _ = Task.FromException(exception);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The thread pool is starved: its {Threads} threads are busy, and {Waiting} work items wait. This delays "
            + "requests, and can end a session that connects through Orleans. Move blocking calls off the pool, or raise "
            + "ThreadPool.SetMinThreads")]
    private static partial void LogStarved(ILogger logger, int threads, long waiting);

    private void Tick()
    {
        bool isLate = Interlocked.Exchange(ref _isProbeQueued, true);
        if (!isLate)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        List<ILogger> due = [];
        lock (_gate)
        {
            _ticks++;
            _lateTicks = ((_lateTicks << 1) | (isLate ? 1u : 0u)) & ((1u << WindowTicks) - 1);
            if (!isLate || BitOperations.PopCount(_lateTicks) < MinLateTicks)
                return;
            foreach (var reader in _readers.Values.Where(one => one.NextWarning <= _ticks))
            {
                reader.NextWarning = _ticks + TicksBetweenWarnings;
                due.Add(reader.Logger);
            }
        }
        // Loggers are user code, which must not run on the thread of all clients' timers.
        if (due.Count > 0)
            ClientThreads.Start("Coordination pool warning", () => due.ForEach(Warn));
    }

    private sealed class Reader(ILogger logger)
    {
        internal ILogger Logger => logger;

        internal int Clients { get; set; }

        internal long NextWarning { get; set; }
    }
}
