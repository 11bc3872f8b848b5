using Coordination.Engine;

namespace Coordination.Server.Fairness;

/// <summary>Decides how much may be in the ordered pipeline: what fills the disks and the links, and a small queue.</summary>
/// <remarks>
/// <para>The rule is that of FAST TCP. Of the cost in flight, the fraction <c>shortest latency / latency</c> is in service, and the
/// rest is queued. After each round trip, the window becomes the part in service and <see cref="Queued"/>.</para>
/// <para>That queue holds a thousand small writes, but not one of the largest. So the window also has room for the large writes
/// that the pipeline completes in a fixed time. They then share flushes on a fast disk, and a quiet client waits no longer for them
/// on a narrow link.</para>
/// <para>In an ensemble, all silos feed the queue of one leader. Each keeps the same amount in it, so the leader serves busy silos
/// equally, and needs no scheduler of its own. Not thread-safe.</para>
/// </remarks>
internal sealed class AdmissionWindow(TimeProvider time, long maxSize = AdmissionWindow.MaxSize)
{
    /// <summary>Several full rows, so that the next flush never waits for clients. A quiet client waits behind this much.</summary>
    public const long Queued = 384 << 10;

    public const long MaxSize = 32 << 20;

    private const int MinLargeCost = 4 << 10;
    // One fast round trip says little about the rate.
    private const int MaxGrowthForLarge = 128 << 10;

    private static readonly TimeSpan _queueOfLarge = TimeSpan.FromMilliseconds(20);

    // Disks and links change, so the shortest latency is measured again. That needs an almost empty queue: with a full one, the
    // queue would count as a part of the link, and the window would grow with each period.
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(30);

    private long _admitted;
    private long _released;
    // A round trip ends when _released reaches _mark. The pipeline completes requests in their order.
    private long? _mark;
    private long _markedAt;
    private long _peak;
    // The cost of the large writes that were released since the last round trip has ended.
    private long _large;
    private long _lastEnd = time.GetTimestamp();
    private long _roomForLarge;
    private bool _staysShort;
    private long _shortest = long.MaxValue;
    private long _periodBegan = time.GetTimestamp();

    public long Size { get; private set; } = Queued;

    public long InFlight => _admitted - _released;

    public bool HasRoom => InFlight < Size;

    public void Admit(long cost)
    {
        _admitted += cost;
        if (_mark is null)
            (_mark, _markedAt, _peak) = (_admitted, time.GetTimestamp(), 0);
        _peak = Math.Max(_peak, InFlight);
    }

    /// <summary>Removes the room for large writes at the end of this round trip.</summary>
    public void KeepShort() => _staysShort = true;

    /// <summary>Takes back what was admitted, but never entered the pipeline.</summary>
    public void Refund(long cost)
    {
        _admitted -= cost;
        if (_mark > _admitted)
            _mark = InFlight > 0 ? _admitted : null;
    }

    public void Release(long cost)
    {
        Invariant.Check(cost <= InFlight, "the window has released more than it has admitted");
        _released += cost;
        _large += cost >= MinLargeCost ? cost : 0;
        if (_mark is null || _released < _mark)
            return;
        _mark = null;
        long now = time.GetTimestamp();
        UpdateRoomForLarge(now);
        if (time.GetElapsedTime(_periodBegan, now) > _period)
        {
            (Size, _shortest, _periodBegan) = (Queued, long.MaxValue, now);
            return;
        }
        long latency = Math.Max(1, now - _markedAt);
        _shortest = Math.Min(_shortest, latency);
        double inService = (double)Math.Min(_peak, Size) * _shortest / latency;
        Size = Math.Min(maxSize, Queued + (long)inService + _roomForLarge);
    }

    private void UpdateRoomForLarge(long now)
    {
        double rate = (double)_large * time.TimestampFrequency / Math.Max(1, now - _lastEnd);
        _roomForLarge = _staysShort ? 0 : (long)Math.Min(rate * _queueOfLarge.TotalSeconds, _roomForLarge + MaxGrowthForLarge);
        _large = 0;
        _lastEnd = now;
        _staysShort = false;
    }
}
