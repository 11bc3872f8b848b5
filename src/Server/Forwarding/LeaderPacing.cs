using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.Forwarding;

/// <summary>Applies <see cref="CommitPacing"/> to an ensemble: the open row waits until the clients of the last row have written
/// again. The leader's disk is free before that row is committed, so the wait can begin before they are answered.</summary>
/// <remarks>It counts requests, whatever their sessions. So writes that follow each other one at a time never wait.</remarks>
internal sealed class LeaderPacing(TimeProvider time)
{
    /// <summary>More requests gain by two rows in flight: the servers process one while they flush the other.</summary>
    public const int MaxRequests = 8;

    // The time of a large append is that of its bytes, which a shared flush does not save.
    private const int MaxBytes = LogRow.FullBodyLength / 2;
    // The contenders of a lock write together, and then wait for each other. Each further attempt delays a handover.
    private const int MaxSkipped = 128;
    // Many clients also cause some short rows.
    private const int RowsAfterMany = 16;

    private readonly CommitPacing _pacing = new(MaxSkipped);
    // The row whose time from append to commit is being measured, and the latest such time.
    private AppendedRow? _timed;
    private TimeSpan _commitTime;
    // The last row, until the wait for its clients has ended.
    private AppendedRow? _last;
    // When it was committed, and how many requests had missed it.
    private (long At, int Missed)? _commit;
    private (long Began, TimeSpan Length)? _wait;
    private long _firstPacedRow;

    public void Appended(long position, int requests, int bytes)
    {
        _last = new AppendedRow(position, requests, bytes, time.GetTimestamp());
        _timed ??= _last;
        _commit = null;
        _wait = null;
        if (requests > MaxRequests)
            _firstPacedRow = position + RowsAfterMany;
    }

    /// <param name="waiting">The requests that are in no row, without those that have arrived together with the commit. A follower
    /// can answer its clients before the leader knows of it.</param>
    public void Committed(long position, int waiting)
    {
        if (_timed is { } timed && timed.Position <= position)
        {
            _commitTime = time.GetElapsedTime(timed.At);
            _timed = null;
        }
        if (_last?.Position <= position)
            _commit ??= (time.GetTimestamp(), waiting);
    }

    /// <summary>Returns how much longer a row that is due stays open; null if it is closed now.</summary>
    public TimeSpan? FindDelay(int requests)
    {
        if (_last is not { } last || last.Position < _firstPacedRow)
            return null;
        int expected = last.Requests + (_commit?.Missed ?? requests);
        if (requests < expected && expected <= MaxRequests)
        {
            var (began, length) = _wait ?? PlanWait(last);
            var rest = length - time.GetElapsedTime(began);
            if (rest > TimeSpan.Zero)
            {
                _wait = (began, length);
                return CommitPacing.RoundUp(rest);
            }
        }
        // A wait that runs out costs so few clients about as much as a flush, even if most of them have returned.
        if (_wait is not null)
            _pacing.Waited(last.Requests, arrived: requests >= expected ? last.Requests : 0);
        _last = null;
        return null;
    }

    private (long Began, TimeSpan Length) PlanWait(AppendedRow last)
    {
        var length = last.Bytes < MaxBytes ? _pacing.FindWaitAcrossSilos(_commitTime) : TimeSpan.Zero;
        if (_commit is { } commit)
            return (commit.At, length);
        // Between regions, the wait would end long before the commit.
        bool isCommitNear = _commitTime - time.GetElapsedTime(last.At) < length;
        return (time.GetTimestamp(), isCommitNear ? length : TimeSpan.Zero);
    }

    private readonly record struct AppendedRow(long Position, int Requests, int Bytes, long At);
}
