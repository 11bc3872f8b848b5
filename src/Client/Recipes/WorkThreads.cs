namespace Coordination.Client.Recipes;

/// <summary>Begins the work of jobs and queue workers outside the thread pool. The pings of a session need the pool, so work that
/// blocks its threads would lose all claims and locks.</summary>
/// <remarks>Work never waits for a thread, so the claims limit their number. Idle threads are reused, since a queue can have
/// thousands of elements per second.</remarks>
internal sealed class WorkThreads : TaskScheduler
{
    private const int MaxCancellations = 256;

    private static readonly WorkThreads _shared = new();
    private static readonly TimeSpan _maxIdleTime = TimeSpan.FromSeconds(5);
    private static int _cancellations;

    // Invariant: it has at most one task for each idle thread.
    private readonly Queue<Task> _tasks = new();
    private int _idle;

    internal static Task RunAsync(Func<Task> work, CancellationToken cancellationToken) => Task.Factory.StartNew(
        work, cancellationToken, TaskCreationOptions.HideScheduler | TaskCreationOptions.DenyChildAttach, _shared).Unwrap();

    /// <summary>Cancels a token in the background. Neither a starved pool nor a blocked callback of another token delays its
    /// callbacks. Their exceptions become unobserved ones.</summary>
    internal static void Cancel(CancellationTokenSource source)
    {
        if (Interlocked.Increment(ref _cancellations) > MaxCancellations)
        {
            Interlocked.Decrement(ref _cancellations);
            // This sets the token at once, and leaves only its callbacks to the pool.
            _ = source.CancelAsync();
            return;
        }
        _ = Task.Factory.StartNew(() => CancelNow(source), CancellationToken.None, TaskCreationOptions.HideScheduler, _shared);
    }

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            if (_tasks.Count < _idle)
            {
                _tasks.Enqueue(task);
                Monitor.Pulse(_tasks);
                return;
            }
        }
        new Thread(Run) { IsBackground = true, Name = "Coordination work" }.UnsafeStart(task);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private static void CancelNow(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The work has ended meanwhile.
        }
        finally
        {
            Interlocked.Decrement(ref _cancellations);
        }
    }

    private void Run(object? first)
    {
        for (var task = (Task?)first; task is not null; task = Take())
            TryExecuteTask(task);
    }

    private Task? Take()
    {
        lock (_tasks)
        {
            _idle++;
            Monitor.Wait(_tasks, _maxIdleTime);
            _idle--;
            return _tasks.Count > 0 ? _tasks.Dequeue() : null;
        }
    }
}
