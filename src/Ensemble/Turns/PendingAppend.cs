using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;
using Coordination.Storage;

namespace Coordination.Ensemble.Turns;

/// <summary>Proposes a row. The outcome is known when its position is committed: the row there is this one or another.</summary>
internal sealed class PendingAppend(RaftDriver raft, RowEntry entry, LogTail previous) : LeaderRequest<bool>(raft)
{
    public override bool Advance()
    {
        long position = entry.Id.Index;
        if (Raft.CommitIndex >= position)
        {
            return Raft.Log.FindTail(position) is { } there
                ? End(there.Checksum == entry.Id.Checksum)
                : End(new LogHistoryChangedException($"row {position} was trimmed, so the outcome of its append is unknown"));
        }
        if (IsOverdue)
        {
            return End(Raft.Options.StoreRules.CanFail(WasSent)
                ? Unavailable()
                : new LogOutcomeUnknownException(Unavailable().Message));
        }
        // Propose only in the row's own term, while its position is free. Otherwise wait for the row that is committed there.
        if (entry.Id.Term == Raft.Node.Term && Raft.Log.Tail.Position < position && TakeAttempt())
            Raft.Send(new ProposalRequest(Raft.ToLeader, RowEntry.IdOf(previous), entry));
        return false;
    }
}
