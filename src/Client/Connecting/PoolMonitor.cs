using System.Numerics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client.Connecting;

/// <summary>Reports a starved thread pool, which otherwise looks like servers that do not respond, and adds threads while
/// a session depends on the pool. All clients of the process share one probe, and each logger factory gets one warning.</summary>
/// <remarks>It counts ticks instead of time, so that a pause of the process does not look like starvation.</remarks>
internal sealed partial class PoolMonitor : IThreadPoolWorkItem
{
    // A pool that adds a thread now and then serves some probes, so the late ones need not be consecutive.
    private const int WindowTicks = 10;
    private const int MinLateTicks = 6;
    private const int TicksBetweenWarnings = 120;
    // If work still blocks after that time, the next late probe adds the threads again.
    private const int TicksUntilWithdrawal = 60;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Dictionary<ILoggerFactory, Reader> _readers = new(ReferenceEqualityComparer.Instance);
    private readonly ExtraThreads _threads = new();
    private ITimer? _timer;
    private int _dependentSessions;
    private bool _isProbeQueued;
    // One bit for each tick of the window, which is set if the pool had not run the probe by then.
    private uint _lateTicks;
    private long _ticks;
    private long _lastLateTick;

    internal static PoolMonitor Instance { get; } = new();

    /// <summary>Adds a client, until a call of <see cref="Remove"/> with the same arguments.</summary>
    /// <param name="loggers">The client's log; null if it has none.</param>
    /// <param name="dependsOnPool">Whether a starved pool would end the client's session.</param>
    internal void Add(ILoggerFactory? loggers, bool dependsOnPool)
    {
        if (loggers is null && !dependsOnPool)
            return;
        loggers ??= NullLoggerFactory.Instance;
        var logger = loggers.CreateLogger<CoordinationClient>();
        lock (_gate)
        {
            _dependentSessions += dependsOnPool ? 1 : 0;
            _readers.TryAdd(loggers, new Reader(logger));
            _readers[loggers].Clients++;
            _timer ??= TimerThread.Instance.CreateTimer(static monitor => ((PoolMonitor)monitor!).Tick(), this, s_tick, s_tick);
        }
    }

    internal void Remove(ILoggerFactory? loggers, bool dependsOnPool)
    {
        if (loggers is null && !dependsOnPool)
            return;
        loggers ??= NullLoggerFactory.Instance;
        lock (_gate)
        {
            _dependentSessions -= dependsOnPool ? 1 : 0;
            if (_dependentSessions == 0)
                _threads.Withdraw();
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

    // Loggers are user code, which must not run on the thread of all clients' timers.
    private static void Report(List<ILogger> loggers, Action<ILogger> write)
    {
        if (loggers.Count > 0)
            ClientThreads.Start("Coordination pool warning", () => loggers.ForEach(Write));

        void Write(ILogger logger)
        {
            try
            {
                write(logger);
            }
            catch (Exception exception)
            {
                // The application sees the exception of its logger as an unobserved one, and the process continues.
                _ = Task.FromException(exception);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "All threads of the pool are busy; raising its minimum for a while, so that the session stays alive")]
    private static partial void LogAdding(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The thread pool is starved: its {Threads} threads are busy, and {Waiting} work items wait. This delays "
            + "requests. Move blocking calls off the pool, or raise ThreadPool.SetMinThreads")]
    private static partial void LogStarved(ILogger logger, int threads, long waiting);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The thread pool is starved: its {Threads} threads are busy, and {Waiting} work items wait. The client cannot "
            + "add threads, so this can end a session that connects through Orleans. Move blocking calls off the pool")]
    private static partial void LogCannotAdd(ILogger logger, int threads, long waiting);

    private void Tick()
    {
        bool isLate = Interlocked.Exchange(ref _isProbeQueued, true);
        if (!isLate)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        lock (_gate)
        {
            _ticks++;
            _lateTicks = ((_lateTicks << 1) | (isLate ? 1u : 0u)) & ((1u << WindowTicks) - 1);
            if (isLate)
                OnLate();
            else if (_ticks - _lastLateTick >= TicksUntilWithdrawal)
                _threads.Withdraw();
        }
    }

    private void OnLate()
    {
        _lastLateTick = _ticks;
        if (_dependentSessions > 0 && _threads.TryAdd())
            Report([.. _readers.Values.Select(static reader => reader.Logger)], LogAdding);
        else if (BitOperations.PopCount(_lateTicks) >= MinLateTicks)
            Warn(_dependentSessions > 0 ? LogCannotAdd : LogStarved);
    }

    private void Warn(Action<ILogger, int, long> write)
    {
        List<ILogger> due = [];
        foreach (var reader in _readers.Values.Where(one => one.NextWarning <= _ticks))
        {
            reader.NextWarning = _ticks + TicksBetweenWarnings;
            due.Add(reader.Logger);
        }
        Report(due, logger => write(logger, ThreadPool.ThreadCount, ThreadPool.PendingWorkItemCount));
    }

    private sealed class Reader(ILogger logger)
    {
        internal ILogger Logger => logger;

        internal int Clients { get; set; }

        internal long NextWarning { get; set; }
    }
}
