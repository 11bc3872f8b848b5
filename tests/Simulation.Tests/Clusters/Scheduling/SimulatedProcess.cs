namespace Coordination.Simulation.Tests.Clusters.Scheduling;

/// <summary>A process that executes steps unless it is paused or dead.</summary>
/// <remarks>Each continuation of an await is a step of its own, which runs after a short random delay, as on a thread
/// pool.</remarks>
internal sealed class SimulatedProcess
{
    private static readonly TimeSpan _maxContinuationDelay = TimeSpan.FromMicroseconds(50);

    private readonly List<SimulatedThread> _threads = [];
    private readonly List<(ScheduledStep Step, long Number)> _deferred = [];
    private readonly SynchronizationContext _context;

    /// <summary>Starts a process.</summary>
    /// <param name="simulator">The simulator.</param>
    /// <param name="name">The name in the trace.</param>
    /// <param name="clockOffset">The offset of its wall clock and of its monotonic clock.</param>
    public SimulatedProcess(Simulator simulator, string name, TimeSpan clockOffset)
    {
        Simulator = simulator;
        Name = name;
        Time = new ProcessTime(this, clockOffset);
        _context = new ProcessContext(this);
    }

    public Simulator Simulator { get; }

    public string Name { get; }

    public TimeProvider Time { get; }

    public bool IsDead { get; private set; }

    public TimeSpan PausedUntil { get; private set; }

    /// <summary>Executes a step of this process immediately.</summary>
    public void Run(Action step)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(_context);
        try
        {
            step();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
        WakeThreads();
    }

    /// <summary>Schedules a step of this process.</summary>
    public void Schedule(TimeSpan delay, Action step) => Simulator.Schedule(delay, this, step);

    /// <summary>Schedules a step of this process after a short random delay.</summary>
    public void ScheduleSoon(Action step) => Schedule(Simulator.Between(TimeSpan.Zero, _maxContinuationDelay), step);

    /// <summary>Starts a thread of this process for blocking code.</summary>
    /// <param name="body">The code of the thread.</param>
    /// <param name="ended">Called at its end, with the exception that ended it.</param>
    public void StartThread(Action<SimulatedThread> body, Action<Exception?> ended)
    {
        var thread = new SimulatedThread(this, body, ended);
        _threads.Add(thread);
        ScheduleSoon(thread.Resume);
    }

    /// <summary>Pauses the process.</summary>
    public void PauseUntil(TimeSpan time)
    {
        if (time <= PausedUntil)
            return;
        PausedUntil = time;
        Simulator.Schedule(time - Simulator.Now, null, () =>
        {
            if (PausedUntil <= Simulator.Now)
                Wake();
        });
    }

    /// <summary>Resumes a paused process with the steps that became due in the meantime.</summary>
    public void Wake()
    {
        PausedUntil = TimeSpan.Zero;
        Simulator.Reschedule(_deferred);
        _deferred.Clear();
    }

    /// <summary>Keeps a step until the process resumes.</summary>
    public void Defer(ScheduledStep step, long number) => _deferred.Add((step, number));

    /// <summary>Ends the process.</summary>
    public void Kill()
    {
        IsDead = true;
        foreach (var thread in _threads)
            thread.Kill();
    }

    private void WakeThreads()
    {
        if (IsDead)
            return;
        foreach (var thread in _threads)
        {
            if (thread.TryWake())
                ScheduleSoon(thread.Resume);
        }
    }

    private sealed class ProcessContext(SimulatedProcess process) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback callback, object? state)
        {
            if (!process.IsDead)
                process.ScheduleSoon(() => callback(state));
        }

        public override void Send(SendOrPostCallback callback, object? state) =>
            throw new NotSupportedException("nothing in a process waits for another step of it");

        public override SynchronizationContext CreateCopy() => this;
    }
}
