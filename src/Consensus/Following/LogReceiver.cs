using Coordination.Consensus.Log;
using Coordination.Consensus.Messages;

namespace Coordination.Consensus.Following;

/// <summary>Updates the log of a follower with the messages of the leader.</summary>
internal sealed class LogReceiver(MemberId id, RaftLog log, Outbox outbox, SafetyRules rules)
{
    private FlushReport? _report;

    public void Receive(AppendRequest request)
    {
        if (request.Previous.Index < log.Commit)
        {
            Confirm(request, log.Commit);
        }
        else if (log.TryAppend(request.Previous, request.Entries))
        {
            // The log may continue with entries of an earlier leader, which this message does not confirm.
            long last = request.Previous.Index + request.Entries.Count;
            log.CommitTo(Math.Min(request.Commit, last));
            Confirm(request, last);
        }
        else
        {
            // The hint lets the leader skip many entries instead of probing one at a time. Terms never decrease within a log, so no
            // entry here with a higher term than the leader's previous entry can be equal to the leader's.
            var conflict = log.FindLastUpToTerm(Math.Min(request.Previous.Index, log.Last.Index), request.Previous.Term);
            outbox.SendAfterFlush(new AppendResponse(ReplyTo(request), request.Previous.Index, conflict));
        }
    }

    public void Receive(HeartbeatRequest request)
    {
        log.CommitTo(request.Commit);
        outbox.Send(new HeartbeatResponse(ReplyTo(request), request.Read));
    }

    public void Receive(CheckpointRequest request)
    {
        var last = request.Checkpoint.Last;
        if (last.Index > log.Commit)
        {
            if (log.Contains(last))
                log.CommitTo(last.Index);
            else
                log.Install(request.Checkpoint);
        }
        Confirm(request, log.Commit);
    }

    public void Receive(FlushReport report)
    {
        _report = report;
        CommitFlushed(report.Term);
    }

    /// <summary>Commits what is on the disks of the leader and of this member, if that is a majority.</summary>
    public void CommitFlushed(long term)
    {
        if (_report is not { } report || !rules.IsReportCurrent(report.Term, term))
            return;
        long index = rules.FindFlushedByBoth(report.Flushed.Index, log.Flushed);
        if (index > log.Commit && !rules.LeavesCommitToLeader(log.IsMembershipChanging)
            && rules.AreMajority(log.Membership, report.From, id)
            && rules.HasReportedEntry(log.Find(report.Flushed.Index), report.Flushed)
            && rules.CanCommitAsFollower(log.Find(index)!.Value, report.Term))
        {
            log.CommitTo(index);
        }
    }

    private void Confirm(Message request, long index) =>
        outbox.SendAfterFlush(new AppendResponse(ReplyTo(request), index));

    private Header ReplyTo(Message request) => new(id, request.From, request.Term);
}
