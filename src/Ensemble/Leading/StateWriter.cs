using Coordination.Consensus;
using Coordination.Protocol;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Leading;

/// <summary>Appends the rows that change the state of the ensemble.</summary>
internal sealed class StateWriter(RaftDriver raft)
{
    /// <summary>The state as of the last row, which may not be committed.</summary>
    public EnsembleState Latest => raft.Log.LatestState!;

    public Outcome Write(EnsembleState next)
    {
        if (ReferenceEquals(next, Latest))
            return Outcome.Ok;
        next = ClientAddresses.Publish(next, raft.Options.Servers);
        var tail = raft.Log.Tail;
        next = next.After(Latest, tail.LastZxid + 1);
        var entry = RowEntry.ChangeState(tail, next, !next.Membership.Equals(Latest.Membership), raft.Options.Time.GetUtcNow());
        return raft.Propose(raft.Log.Last, entry) == ProposalResult.Accepted ? Outcome.Ok : Outcome.Busy;
    }
}

/// <summary>The outcome of a command.</summary>
internal readonly record struct Outcome(ErrorCode Error, string Reason)
{
    public static Outcome Ok => new(ErrorCode.Ok, "");

    /// <summary>The caller repeats the command.</summary>
    public static Outcome Busy => new(ErrorCode.ReconfigInProgress, "another change of the servers or the leader is in progress");
}
