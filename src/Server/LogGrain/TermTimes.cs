namespace Coordination.Server.LogGrain;

/// <summary>Decides how long a silo waits for the log grain, and how long silos take turns before the next term.</summary>
internal sealed class TermTimes(TimeProvider time)
{
    private const int DecisionsPerTimeout = 10;

    // Longer than a usual garbage collection of the writer.
    private static readonly TimeSpan _minTimeout = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan _maxTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _minProbeInterval = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan _firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxPause = TimeSpan.FromMinutes(1);

    private TimeSpan _usualWait;
    private TimeSpan _pause;
    private long _began;
    private long _ended;
    private long _probed;

    /// <summary>How long requests wait without a decision before their silo ends the term.</summary>
    public TimeSpan Timeout =>
        TimeSpan.FromTicks(Math.Clamp(DecisionsPerTimeout * _usualWait.Ticks, _minTimeout.Ticks, _maxTimeout.Ticks));

    /// <summary>Whether requests have waited for so long that their silo asks whether the writer is still there. It then asks
    /// again after the same time.</summary>
    /// <remarks>Orleans does not fail the waiting polls when their silo is killed, but it fails the next call at once.</remarks>
    public bool TryProbe(TimeSpan stall)
    {
        var interval = TimeSpan.FromTicks(Math.Max(2 * _usualWait.Ticks, _minProbeInterval.Ticks));
        if (stall < interval || time.GetElapsedTime(_probed) < interval)
            return false;
        _probed = time.GetTimestamp();
        return true;
    }

    public TimeSpan Pause => _pause;

    public bool IsPaused => time.GetElapsedTime(_ended) < _pause;

    public void Decided(TimeSpan waited) => _usualWait += (waited - _usualWait) / 8;

    /// <summary>Doubles the timeout, or no decision of a slow database would ever be measured.</summary>
    public void TimedOut() => _usualWait = 2 * Timeout / DecisionsPerTimeout;

    public void Began() => _began = time.GetTimestamp();

    /// <summary>Begins a pause after a term that has failed. It doubles after each short one, since a change between forwarding
    /// and turns delays writes. After a lone writer, the next term begins as soon as another silo writes.</summary>
    public void Ended(bool hasFailed)
    {
        _ended = time.GetTimestamp();
        if (!hasFailed)
            _pause = TimeSpan.Zero;
        else if (time.GetElapsedTime(_began, _ended) >= _maxPause)
            _pause = _firstPause;
        else
            _pause = TimeSpan.FromTicks(Math.Clamp(2 * _pause.Ticks, _firstPause.Ticks, _maxPause.Ticks));
    }
}
