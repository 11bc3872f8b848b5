namespace Coordination.Simulation.Tests.Clusters.Scheduling;

/// <summary>A thread of a simulated process for blocking code. Either this thread or the rest of the simulation runs, never
/// both.</summary>
internal sealed class SimulatedThread
{
    [ThreadStatic]
    private static SimulatedThread? t_current;

    private readonly SimulatedProcess _process;
    private readonly Action<SimulatedThread> _body;
    private readonly Action<Exception?> _ended;
    private readonly SemaphoreSlim _go = new(0);
    private readonly SemaphoreSlim _back = new(0);
    private Thread? _thread;
    private Func<bool>? _condition;
    private Exception? _failure;
    private bool _isKilled;
    private bool _isOver;

    public SimulatedThread(SimulatedProcess process, Action<SimulatedThread> body, Action<Exception?> ended)
    {
        _process = process;
        _body = body;
        _ended = ended;
    }

    /// <summary>The current simulated thread; null on the simulator's own thread.</summary>
    public static SimulatedThread? Current => t_current;

    /// <summary>Runs the thread until it waits or ends.</summary>
    public void Resume()
    {
        if (_isOver)
            return;
        int thread = Environment.CurrentManagedThreadId;
        if (_thread is null)
        {
            _thread = new Thread(Run) { IsBackground = true, Name = _process.Name };
            _thread.Start();
        }
        _process.Simulator.SwitchThread(_thread.ManagedThreadId);
        _go.Release();
        _back.Wait();
        _process.Simulator.SwitchThread(thread);
        if (_isOver && !_isKilled)
            _ended(_failure);
    }

    /// <summary>Blocks this thread until steps of its process have made a condition true.</summary>
    public void WaitUntil(Func<bool> condition)
    {
        if (condition())
            return;
        _condition = condition;
        _back.Release();
        _go.Wait();
        if (_isKilled)
            throw new ThreadKilledException();
    }

    /// <summary>Blocks this thread for a time.</summary>
    public void Sleep(TimeSpan time)
    {
        bool isOver = false;
        _process.Schedule(time, () => isOver = true);
        WaitUntil(() => isOver);
    }

    /// <summary>Whether the condition that the thread waits for is true, so that it has to be resumed.</summary>
    public bool TryWake()
    {
        if (_condition is null || !_condition())
            return false;
        _condition = null;
        return true;
    }

    /// <summary>Ends the thread at its current wait.</summary>
    public void Kill()
    {
        _isKilled = true;
        _condition = null;
        if (_thread is null || _isOver || t_current == this)
            return;
        Resume();
    }

    private void Run()
    {
        t_current = this;
        _go.Wait();
        try
        {
            if (!_isKilled)
                _process.Run(() => _body(this));
        }
        catch (Exception e)
        {
            _failure = e;
        }
        _isOver = true;
        _back.Release();
    }

    private sealed class ThreadKilledException : Exception;
}
