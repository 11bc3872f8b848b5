using Coordination.Storage;

namespace Coordination.Server.LogGrain;

/// <summary>Measures how long a silo's requests have waited for the writer, as opposed to the database.</summary>
/// <remarks>Ending a term does not help against a slow database: that takes a commit too, and taking turns is slower still. But a
/// writer that is paused, or that alone has lost the database, must be replaced as early as ever. So the wait begins again only if
/// the writer answers calls, and a commit of this silo is slow as well. The result affects only speed.</remarks>
internal sealed class DecisionWait(TermTimes times, TimeProvider time)
{
    private static readonly TimeSpan _maxExtension = TimeSpan.FromSeconds(5);

    // The forwarder's stall at the last step, and its part until the end of the last slow commit.
    private TimeSpan _stall;
    private TimeSpan _excused;
    private bool _wasCommitSlow;
    // When the first commit since the last decision began, and whether no further one may follow.
    private long? _firstCommit;
    private bool _isFinal;

    public bool IsOver => _stall - _excused > times.Timeout;

    /// <param name="stall">The time without a decision; zero after one.</param>
    public void Observe(TimeSpan stall)
    {
        if (_wasCommitSlow || stall == TimeSpan.Zero)
            _excused = stall;
        _wasCommitSlow = false;
        _stall = stall;
        if (stall > TimeSpan.Zero)
            return;
        _firstCommit = null;
        _isFinal = false;
    }

    /// <summary>Tries the database during the second third of the timeout. A commit is slow if it takes a third, so one that is not
    /// ends before the timeout.</summary>
    /// <param name="writerSilence">The time since the writer last accepted a call.</param>
    /// <param name="commit">Blocks for one commit.</param>
    public void CheckDatabase(TimeSpan writerSilence, Action commit)
    {
        var (third, waited) = (times.Timeout / 3, _stall - _excused);
        if (_isFinal || waited < third || waited > 2 * third || writerSilence > third)
            return;
        long began = time.GetTimestamp();
        _firstCommit ??= began;
        try
        {
            commit();
            _isFinal = time.GetElapsedTime(_firstCommit.Value) >= _maxExtension;
            _wasCommitSlow = !_isFinal && time.GetElapsedTime(began) >= third;
        }
        catch (LogUnavailableException)
        {
            // An outage ends the term, so that the waiting requests fail in time.
            _isFinal = true;
        }
    }
}
