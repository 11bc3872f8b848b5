using Coordination.Server.Forwarding;
using Coordination.Server.Writing;

namespace Coordination.Server.LogGrain;

/// <summary>A silo during the term of another silo. It sends its requests to the sequencer grain, and applies the rows that
/// its polls receive from the log grain.</summary>
/// <remarks>A row that decides its requests arrives early, when the writer begins to append it. The silo then waits for the commit
/// in the database. So a write takes three legs: to the writer, to the database, and back to this silo.</remarks>
internal sealed class FollowerRole(
    Guid id, RequestSender sender, RowPoller poller, EarlyRows early, CommitQuestions questions, RowCommitter committer,
    Replica replica, CatchUpRequests catchUp, TermTimes times, DecisionWait decisionWait, TimeProvider time) : TermRole(id)
{
    // While the silo has early rows and no question for them, as when a large append needs long to reach the database. The writer
    // does not send these rows again. Waiting for the regular read of the tail would add up to 150 ms, so that an append of 200 ms
    // could exceed the timeout of the term.
    private static readonly TimeSpan _readInterval = TimeSpan.FromMilliseconds(5);

    private readonly MissingRows _missing = new(time);
    private bool _hasNoQuestion;

    public override void Forward(long term, byte[] requests) => sender.Send(Term, requests);

    public override void Advance(Forwarder forwarder, CatchUpRequest known)
    {
        _missing.Await(known.Zxid);
        // The writer sends notices only for the rows that begin and end its term.
        _missing.Require(known.NoticedZxid);
        early.StartAfter(replica.Tail);
        TakeAnswer(forwarder);
        TakeReceivedRows(forwarder);
        _hasNoQuestion = !early.IsEmpty && !questions.TryAsk(early.FirstPosition, early.Last.Position);
        if (_hasNoQuestion)
            poller.PauseEarlyRows();
        _missing.Applied(replica.LastZxid);
        if (!_hasNoQuestion && _missing.Delay != TimeSpan.Zero)
            return;
        _missing.Clear();
        committer.ApplyMissedRows(willAppend: false);
    }

    public override TimeSpan FindWait(TimeSpan longest)
    {
        var forEarlyRows = early.IsEmpty ? null : _hasNoQuestion ? _readInterval : questions.Delay;
        return Shorter(Shorter(longest, forEarlyRows), _missing.Delay);

        static TimeSpan Shorter(TimeSpan one, TimeSpan? other) => other < one ? other.Value : one;
    }

    /// <summary>Called in each step that has decided no request of this silo.</summary>
    /// <param name="stall">For how long requests have waited.</param>
    public void Stalled(TimeSpan stall)
    {
        if (!times.TryProbe(stall))
            return;
        sender.Probe(Term);
        decisionWait.CheckDatabase(sender.WriterSilence, committer.ProbeCommit);
    }

    // A sync can wait for the missing rows. The early rows are dropped with this object.
    public override void Close() => catchUp.Add(_missing.Last);

    private void TakeAnswer(Forwarder forwarder)
    {
        if (questions.TakeAnswer() is not { } committed)
            return;
        early.ApplyThrough(committed, forwarder.Apply);
        // If it has not confirmed an early row, another row has taken the position.
        _missing.Require(committed.LastZxid);
    }

    private void TakeReceivedRows(Forwarder forwarder)
    {
        while (!early.IsFull && poller.Received.TakeAfter(early.Last.Position) is var (row, isEarly))
        {
            if (early.TryAdd(row) && !isEarly)
                early.ApplyThrough(row.AsTail(), forwarder.Apply);
        }
    }
}
