using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>Waits until the member's own log has all rows that were committed before the request.</summary>
internal sealed class PendingRead(RaftDriver raft) : LeaderRequest<LogTail>(raft)
{
    /// <summary>The commit position that a majority has confirmed; null until then.</summary>
    public long? Index { get; set; }

    public override bool Advance()
    {
        if (Raft.CommitIndex >= Index)
            return End(Raft.Log.FindTail(Raft.CommitIndex)!.Value);
        if (IsOverdue)
            return End(Unavailable());
        if (Index is null && TakeAttempt())
        {
            Raft.Node.RequestReadIndex(Number);
            Raft.Drain();
        }
        return false;
    }
}
