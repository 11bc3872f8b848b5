namespace Coordination.Storage;

/// <summary>The health of a background task: the result of its last attempts, and when it last made progress.
/// Thread-safe.</summary>
/// <remarks>A task that hangs reports nothing. So each step announces when the next one is due, and the readers compare that with
/// their own clock. They take no lock, and use no disk, folder or connection for which the task could be waiting.</remarks>
internal sealed class BackgroundTask(string name, TimeProvider time)
{
    /// <summary>The <see cref="Problem"/> of a task that hangs. It has no figure, because it is the label of a metric.</summary>
    public const string Hangs = "it hangs in its current step";

    private const long NoStep = long.MaxValue;

    /// <summary>How long a task may fail before it counts as stuck.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(10);

    private Failure? _failure;
    private long _failures;
    // The timestamp from which the current step counts: its beginning, plus the extra time that it has announced.
    private long _stepBegan = NoStep;

    /// <summary>What the task does, in a few words.</summary>
    public string Name { get; } = name;

    /// <summary>How long a step may take before the task counts as hanging. The usual step takes a fraction of a second.</summary>
    public TimeSpan MaxStep { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the task counts as stuck from its first failure on.</summary>
    public bool IsStuckAtOnce { get; set; }

    /// <summary>Runs on the task's thread at the end of <see cref="Progressed"/>, with the extra time. Tests block there to
    /// make the task hang.</summary>
    public Action<TimeSpan>? OnStep { get; set; }

    /// <summary>The number of failed attempts since the start.</summary>
    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Why the last attempt failed, in one line; null if it succeeded.</summary>
    public string? Cause => Volatile.Read(ref _failure)?.Cause;

    /// <summary>What a monitor reports, in one line; null if the task neither hangs nor has failed in its last attempt.</summary>
    public string? Problem => IsHanging ? Hangs : Cause;

    /// <summary>For how long the task has been failing or hanging; zero if it has no <see cref="Problem"/>.</summary>
    public TimeSpan FailingFor
    {
        get
        {
            var failing = Volatile.Read(ref _failure) is { } failure ? time.GetElapsedTime(failure.Since) : TimeSpan.Zero;
            var hanging = StepTime is var step && step > MaxStep ? step : TimeSpan.Zero;
            return failing > hanging ? failing : hanging;
        }
    }

    public bool IsHanging => StepTime > MaxStep;

    /// <summary>Whether it hangs, or has been failing for so long that it is not expected to recover soon.</summary>
    public bool IsStuck => IsHanging || FailingFor >= StuckAfter || (IsStuckAtOnce && Cause is not null);

    private TimeSpan StepTime =>
        Volatile.Read(ref _stepBegan) is not NoStep and var began ? time.GetElapsedTime(began) : TimeSpan.Zero;

    /// <summary>Reports that the task is alive, and begins a step. It must report again before that step is overdue.</summary>
    /// <param name="extra">The time that is allowed beyond <see cref="MaxStep"/>, such as a pause that the step contains.</param>
    public void Progressed(TimeSpan extra = default)
    {
        Volatile.Write(ref _stepBegan, time.GetTimestamp() + (long)(extra.TotalSeconds * time.TimestampFrequency));
        OnStep?.Invoke(extra);
    }

    /// <summary>Reports that the task has ended, or waits for an event that may never come.</summary>
    public void Idle() => Volatile.Write(ref _stepBegan, NoStep);

    public void Succeeded()
    {
        if (Volatile.Read(ref _failure) is not null)
            Volatile.Write(ref _failure, null);
    }

    public void Failed(string cause)
    {
        Interlocked.Increment(ref _failures);
        long since = Volatile.Read(ref _failure)?.Since ?? time.GetTimestamp();
        Volatile.Write(ref _failure, new Failure(since, cause.ReplaceLineEndings(" ")));
    }

    public void Failed(Exception failure) => Failed(failure.Message);

    private sealed record Failure(long Since, string Cause);
}
