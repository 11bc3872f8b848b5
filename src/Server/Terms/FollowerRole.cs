using System.Diagnostics;
using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;

namespace Coordination.Server.Terms;

/// <summary>A silo during the term of another silo. It sends its requests to the log grain, and applies the rows that its polls
/// receive.</summary>
internal sealed class FollowerRole(
    Guid id, RequestSender sender, RowPoller poller, RowCommitter committer, Replica replica, TermTimes times,
    DecisionWait decisionWait, TermRules rules) : TermRole(id)
{
    public override TimeSpan? Delay => null;

    public override void Forward(long term, byte[] requests) => sender.Send(Term, requests);

    public override bool TryAppend(LogRow row, LogTail previous) => throw new UnreachableException();

    public override void Advance(Forwarder forwarder, long known)
    {
        while (poller.Received.TakeAfter(replica.Tail.Position) is { } row && rules.Follows(row, replica.Tail))
            forwarder.Apply(row);
        if (known > replica.LastZxid)
            committer.ApplyMissedRows(willAppend: false);
    }

    public override void Stalled(TimeSpan stall)
    {
        if (!times.TryProbe(stall))
            return;
        sender.Probe(Term);
        decisionWait.CheckDatabase(sender.WriterSilence, committer.ProbeCommit);
    }

    public override void Close()
    {
    }

    protected override LeaderNews? TakeRequests(LogTail applied) => null;
}
