namespace Coordination.Server.Background;

/// <summary>Finds out whether a silo is idle, so that its tasks look for work less often.</summary>
/// <remarks>Applied rows, submitted writes and the memory of slow clients are activity. Pings and small reads are not, because they
/// leave no work for a task.</remarks>
internal sealed class IdleDetector
{
    /// <summary>Long enough for the work that follows the last write: the checkpoint, the trim, and the shrinking of
    /// files.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    // Cancelled by the first activity after _quietSince, so further activity only reads it. Null until a task asks.
    private volatile CancellationTokenSource? _nextActivity;
    private long _quietSince;

    /// <summary>Ends the idle time. It does not block, and the caller may hold locks.</summary>
    public void NoteActivity()
    {
        if (_nextActivity is { IsCancellationRequested: false } next)
            next.Cancel();
    }

    /// <param name="activity">Cancelled by the next activity. Its callbacks run on the thread of a request, so they may only change
    /// a timer.</param>
    public bool IsIdle(TimeProvider time, out CancellationToken activity)
    {
        lock (_lock)
        {
            if (_nextActivity is not { IsCancellationRequested: false })
            {
                _nextActivity = new CancellationTokenSource();
                _quietSince = time.GetTimestamp();
            }
            activity = _nextActivity.Token;
            return time.GetElapsedTime(_quietSince) >= QuietTime;
        }
    }

    /// <summary>Like <see cref="Polling.PauseAsync"/>, but an idle silo waits for up to <see cref="IdleInterval"/>. The pause then
    /// ends at most one interval after the next activity, so no task notices that activity later than in a busy silo.</summary>
    public async Task PauseAsync(TimeSpan interval, TimeProvider time, CancellationToken cancellationToken)
    {
        if (interval >= IdleInterval || !IsIdle(time, out var activity))
        {
            await Polling.PauseAsync(interval, time, cancellationToken);
            return;
        }
        var elapsed = new TaskCompletionSource();
        using var timer = time.CreateTimer(
            _ => elapsed.TrySetResult(), null, Polling.Align(IdleInterval, time), Timeout.InfiniteTimeSpan);
        using var waking = activity.Register(() => timer.Change(Polling.Align(interval, time), Timeout.InfiniteTimeSpan));
        await elapsed.Task.WaitAsync(cancellationToken);
    }
}
