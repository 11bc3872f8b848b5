using System.Runtime.CompilerServices;

namespace Coordination.ZooKeeperFrontend.Sharing;

/// <summary>Runs the time slices of busy connections, one after the other, on threads of its own.</summary>
/// <remarks>The threads that poll sockets also receive the messages of Raft, and the thread pool runs leases, timers and health
/// checks. Neither may wait behind clients. So a connection that has used up its time slice continues here, on all processors but
/// one.</remarks>
internal sealed class TimeSliceScheduler : IDisposable
{
    private static readonly int _maxThreads = Math.Max(1, Environment.ProcessorCount - 1);

    [ThreadStatic]
    private static bool t_runsSlices;

    private readonly object _lock = new();
    // The lanes alternate, so a light connection waits for few time slices however many busy ones there are.
    private readonly Queue<Action> _light = new();
    private readonly Queue<Action> _busy = new();
    private bool _wasLight;
    private int _threads;
    private int _idleThreads;
    private bool _isDisposed;

    public static bool IsInSlice => t_runsSlices;

    /// <summary>Continues the caller in its next time slice. The wait needs no cancellation, since all earlier time slices are
    /// short.</summary>
    /// <param name="isLight">Whether the connection had time to spare in its last time slice.</param>
    public Awaitable NextSlice(bool isLight = false) => new(this, isLight);

    /// <summary>Ends the threads after the waiting time slices. Later ones run on the thread pool.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            Monitor.PulseAll(_lock);
        }
    }

    private void Enqueue(Action slice, bool isLight)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                ThreadPool.UnsafeQueueUserWorkItem(static run => run(), slice, preferLocal: false);
                return;
            }
            (isLight ? _light : _busy).Enqueue(slice);
            if (_idleThreads > 0)
            {
                Monitor.Pulse(_lock);
            }
            else if (_threads < _maxThreads)
            {
                _threads++;
                new Thread(Run) { IsBackground = true, Name = "client slices" }.UnsafeStart();
            }
        }
    }

    private void Run()
    {
        t_runsSlices = true;
        while (Take() is { } slice)
            slice();
    }

    private Action? Take()
    {
        lock (_lock)
        {
            while (_light.Count + _busy.Count == 0)
            {
                if (_isDisposed)
                    return null;
                _idleThreads++;
                Monitor.Wait(_lock);
                _idleThreads--;
            }
            _wasLight = _light.Count > 0 && (!_wasLight || _busy.Count == 0);
            return (_wasLight ? _light : _busy).Dequeue();
        }
    }

    public readonly struct Awaitable(TimeSliceScheduler scheduler, bool isLight) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public Awaitable GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => scheduler.Enqueue(continuation, isLight);

        public void UnsafeOnCompleted(Action continuation) => scheduler.Enqueue(continuation, isLight);
    }
}
