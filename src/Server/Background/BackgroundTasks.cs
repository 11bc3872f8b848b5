using System.Collections.Concurrent;

namespace Coordination.Server.Background;

/// <summary>The background tasks of a silo that retry after failures. Health checks and metrics report which of them
/// fail.</summary>
internal sealed class BackgroundTasks(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, BackgroundTask> _all = new();

    /// <summary>All tasks, by name.</summary>
    public IEnumerable<BackgroundTask> All => _all.Values.OrderBy(static task => task.Name, StringComparer.Ordinal);

    public IEnumerable<BackgroundTask> Stuck => All.Where(static task => task.IsStuck);

    /// <summary>Gets the task with a name, or adds it.</summary>
    public BackgroundTask Get(string name) => _all.GetOrAdd(name, name => new BackgroundTask(name, time));
}

/// <summary>The result of the last attempts of a background task. Thread-safe.</summary>
internal sealed class BackgroundTask(string name, TimeProvider time)
{
    /// <summary>How long a task may fail before it counts as stuck.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = time;
    private Failure? _failure;
    private long _failures;

    /// <summary>What the task does, in a few words.</summary>
    public string Name { get; } = name;

    /// <summary>The number of failed attempts since the start.</summary>
    public long Failures => Volatile.Read(ref _failures);

    /// <summary>Why the last attempt failed, in one line; null if it succeeded.</summary>
    public string? Cause => Volatile.Read(ref _failure)?.Cause;

    /// <summary>The time since the first failure after the last success; zero if the last attempt succeeded.</summary>
    public TimeSpan FailingFor =>
        Volatile.Read(ref _failure) is { } failure ? _time.GetElapsedTime(failure.Since) : TimeSpan.Zero;

    /// <summary>Whether it has been failing for so long that it is not expected to recover soon.</summary>
    public bool IsStuck => FailingFor >= StuckAfter;

    public void Succeeded()
    {
        if (Volatile.Read(ref _failure) is not null)
            Volatile.Write(ref _failure, null);
    }

    public void Failed(string cause)
    {
        Interlocked.Increment(ref _failures);
        long since = Volatile.Read(ref _failure)?.Since ?? _time.GetTimestamp();
        Volatile.Write(ref _failure, new Failure(since, cause.ReplaceLineEndings(" ")));
    }

    public void Failed(Exception failure) => Failed(failure.Message);

    private sealed record Failure(long Since, string Cause);
}
