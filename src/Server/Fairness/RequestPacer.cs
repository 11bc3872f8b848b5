namespace Coordination.Server.Fairness;

/// <summary>Spreads the requests of several connections over time. A second's worth can pass at once.</summary>
internal sealed class RequestPacer(int perSecond, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly long _began = time.GetTimestamp();
    // In seconds since _began: when all counted requests would have passed at the rate.
    private double _due;

    public int PerSecond => perSecond;

    /// <summary>Counts one request and returns its delay, unless that would be too long.</summary>
    public TimeSpan? TryTake(TimeSpan maxDelay)
    {
        double now = time.GetElapsedTime(_began).TotalSeconds;
        lock (_lock)
        {
            double due = Math.Max(_due, now) + (1.0 / perSecond);
            var delay = TimeSpan.FromSeconds(Math.Max(0, due - now - 1));
            if (delay > maxDelay)
                return null;
            _due = due;
            return delay;
        }
    }

    /// <summary>Counts requests, and returns how long they must wait.</summary>
    /// <param name="maxDelay">The longest wait. What exceeds it is not counted, so that a past flood delays no later
    /// request.</param>
    public TimeSpan Take(int requests, TimeSpan maxDelay)
    {
        double now = time.GetElapsedTime(_began).TotalSeconds;
        lock (_lock)
        {
            double due = Math.Max(_due, now) + ((double)requests / perSecond);
            double delay = Math.Clamp(due - now - 1, 0, maxDelay.TotalSeconds);
            _due = Math.Max(_due, Math.Min(due, now + 1 + delay));
            return TimeSpan.FromSeconds(delay);
        }
    }
}
