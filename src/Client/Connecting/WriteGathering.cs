namespace Coordination.Client.Connecting;

/// <summary>Delays a flush until the callers whose writes were answered together have continued.</summary>
/// <remarks>Otherwise the first of them sends its next write alone. A grain call takes so long that the others then miss its flush
/// to disk, and each write waits for two flushes from then on.</remarks>
internal sealed class WriteGathering(TimeProvider time)
{
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(1);

    private const long Never = long.MinValue;

    // When the first write since the last flush was answered. Later ones do not extend the delay.
    private long _firstAnswered = Never;
    private volatile bool _isAnswering;

    /// <summary>Called before a write is answered while other requests are in flight.</summary>
    internal void BeginAnswer()
    {
        if (!_isAnswering)
            Interlocked.CompareExchange(ref _firstAnswered, time.GetTimestamp(), Never);
        _isAnswering = true;
    }

    /// <summary>Called after all responses that have arrived together.</summary>
    internal void EndAnswers() => _isAnswering = false;

    /// <param name="hasQueuedWork">Whether the thread pool has work, which can be that of the callers.</param>
    internal bool DelaysFlush(bool hasQueuedWork)
    {
        long first = Volatile.Read(ref _firstAnswered);
        if (first != Never && (_isAnswering || hasQueuedWork) && time.GetElapsedTime(first) < MaxDelay)
            return true;
        Volatile.Write(ref _firstAnswered, Never);
        return false;
    }
}
