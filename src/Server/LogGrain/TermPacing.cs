using Coordination.Server.Writing;

namespace Coordination.Server.LogGrain;

/// <summary>Leaves requests in the writer's inbox until the clients that the last append has answered have written again, for the
/// reason of <see cref="CommitPacing"/>. The writer holds no lock meanwhile.</summary>
/// <remarks>Requests also arrive during a wait if clients write at their own pace, but then the wait only delays them. Such clients
/// continue to write during the next append, whereas clients that wait for their responses are all in that append. So a wait counts
/// as useful only if the next append is missed by at most half as many requests as it answers.</remarks>
internal sealed class TermPacing(RequestInbox inbox, TimeProvider time)
{
    // The time of a larger append is that of its bytes, which a shared flush does not save. Fifty values of 1 kB must fit.
    private const int MaxBytes = 128 << 10;

    private readonly CommitPacing _pacing = new();
    // The requests since the last append, those that it has answered, and those that had missed it.
    private int _taken;
    private int _answered;
    private int _missed;
    private long _committedAt;
    private TimeSpan _wait;
    // The wait before the current append, which is judged when that append is committed; null if there was none.
    private (int Answered, int Arrived)? _waited;

    /// <summary>The rest of the wait, in the whole milliseconds that a thread can wait; null if there is no wait.</summary>
    public TimeSpan? Left => _wait == TimeSpan.Zero ? null : CommitPacing.RoundUp(_wait - time.GetElapsedTime(_committedAt));

    /// <summary>Call it before the clients are answered.</summary>
    /// <param name="unsent">The requests of this silo that are not in the inbox yet.</param>
    public void Committed(TimeSpan append, long bytes, int unsent)
    {
        _answered = _taken;
        _taken = 0;
        _missed = inbox.ReadyRequests + unsent;
        if (_waited is var (answered, arrived))
            _pacing.Waited(answered, _missed * 2 <= _answered ? arrived : 0);
        _waited = null;
        _committedAt = time.GetTimestamp();
        _wait = bytes < MaxBytes ? _pacing.FindWaitAcrossSilos(append) : TimeSpan.Zero;
    }

    public IReadOnlyList<ReadOnlyMemory<byte>> TakeIfDue()
    {
        if (Left is { } left)
        {
            int arrived = inbox.ReadyRequests - _missed;
            if (arrived < _answered && left > TimeSpan.Zero)
                return [];
            _waited = (_answered, arrived);
            _wait = TimeSpan.Zero;
        }
        // A request that arrives in between is not counted, which only shortens the next wait.
        _taken += inbox.ReadyRequests;
        return inbox.Take();
    }
}
