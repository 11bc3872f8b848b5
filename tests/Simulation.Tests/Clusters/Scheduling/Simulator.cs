namespace Coordination.Simulation.Tests.Clusters.Scheduling;

/// <summary>The virtual time of a run and the queue of its steps.</summary>
/// <remarks>Nothing waits in real time, and only one thread runs at a time, so a seed always repeats the same run.</remarks>
internal sealed class Simulator
{
    private const int MaxTraced = 200_000;

    private readonly PriorityQueue<ScheduledStep, (long Time, long Number)> _steps = new();
    private readonly List<string> _trace = [];
    private long _lastNumber;
    private int _currentThread = Environment.CurrentManagedThreadId;

    public Simulator(int seed) => Random = new Random(seed);

    /// <summary>The time since the start of the run.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The source of all random choices.</summary>
    public Random Random { get; }

    /// <summary>The number of executed steps.</summary>
    public long Steps { get; private set; }

    /// <summary>The first violated guarantee, which ends the run; null for none.</summary>
    public SimulationFailure? Failure { get; private set; }

    /// <summary>The log of the run.</summary>
    public IReadOnlyList<string> Trace => _trace;

    /// <summary>Whether <see cref="Log"/> records its lines.</summary>
    public bool IsTraced { get; set; } = true;

    /// <summary>Schedules a step.</summary>
    /// <param name="delay">The delay.</param>
    /// <param name="process">The process that executes the step; null for the environment. A paused process executes it later, a
    /// dead one never.</param>
    /// <param name="step">The step.</param>
    public void Schedule(TimeSpan delay, SimulatedProcess? process, Action step)
    {
        CheckThread();
        _steps.Enqueue(new ScheduledStep(process, step), (Now.Ticks + Math.Max(0, delay.Ticks), ++_lastNumber));
    }

    /// <summary>Schedules the deferred steps of a process again, in their order.</summary>
    internal void Reschedule(IEnumerable<(ScheduledStep Step, long Number)> steps)
    {
        foreach (var (step, number) in steps)
            _steps.Enqueue(step, (Now.Ticks, number));
    }

    /// <summary>Executes steps until a time or until a failure.</summary>
    public void RunUntil(TimeSpan end)
    {
        while (Failure is null && _steps.TryPeek(out var step, out var order) && order.Time <= end.Ticks)
        {
            _steps.Dequeue();
            if (step.Process is { IsDead: true })
                continue;
            Now = TimeSpan.FromTicks(Math.Max(order.Time, Now.Ticks));
            if (step.Process is { } process && process.PausedUntil > Now)
            {
                process.Defer(step, order.Number);
                continue;
            }
            Steps++;
            try
            {
                if (step.Process is { } owner)
                    owner.Run(step.Action);
                else
                    step.Action();
            }
            catch (Exception e)
            {
                Fail(e as SimulationFailure ?? new SimulationFailure($"a step failed: {e}"));
            }
        }
        if (Failure is null && Now < end)
            Now = end;
    }

    /// <summary>Records the first failure.</summary>
    public void Fail(SimulationFailure failure)
    {
        if (Failure is not null)
            return;
        Failure = failure;
        Log($"FAILED: {failure.Message}");
    }

    /// <summary>Fails the run if a condition is false.</summary>
    public void Check(bool holds, Func<string> what)
    {
        if (!holds)
            Fail(new SimulationFailure(what()));
    }

    /// <summary>Adds a line to the trace.</summary>
    public void Log(FormattableString line)
    {
        if (IsTraced && _trace.Count < MaxTraced)
            _trace.Add($"{Now.TotalMilliseconds,11:0.000} {FormattableString.Invariant(line)}");
    }

    /// <summary>Returns a uniformly distributed time.</summary>
    public TimeSpan Between(TimeSpan min, TimeSpan max) =>
        TimeSpan.FromTicks(Random.NextInt64(min.Ticks, max.Ticks + 1));

    /// <summary>Returns true with a given probability.</summary>
    public bool Happens(double probability) => probability > 0 && Random.NextDouble() < probability;

    /// <summary>Sets the only thread that may schedule steps.</summary>
    internal void SwitchThread(int thread) => _currentThread = thread;

    // Code that switches to the thread pool or uses a real timer fails here.
    private void CheckThread()
    {
        if (Environment.CurrentManagedThreadId == _currentThread)
            return;
        var failure = new SimulationFailure($"something has left its thread:\n{Environment.StackTrace}");
        Fail(failure);
        throw failure;
    }
}
