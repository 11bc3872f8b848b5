using Coordination.Ensemble.Members;

namespace Coordination.Ensemble.Turns;

/// <summary>Waits for the silo's turn, and for the rows before it. The result is false if that takes too long.</summary>
internal sealed class PendingTurn(RaftDriver raft) : LeaderRequest<bool>(raft)
{
    private readonly long _deadline = raft.Now + raft.Options.MaxTurnWait;
    private long _term;

    /// <summary>The last row before the turn; null until it is granted.</summary>
    public long? Position { get; set; }

    public override bool Advance()
    {
        // A new leader knows nothing about the turns of its predecessor.
        if (_term != Raft.Node.Term)
            (_term, Position) = (Raft.Node.Term, null);
        if (Raft.CommitIndex >= Position)
            return End(true);
        if (Raft.Now > _deadline || IsOverdue)
        {
            Release();
            return End(false);
        }
        if (TakeAttempt())
            Raft.Send(new TurnRequest(Raft.ToLeader, Number));
        return false;
    }

    public void Release()
    {
        if (WasSent && Raft.Leader != default)
            Raft.Send(new TurnRelease(Raft.ToLeader, Number));
    }
}
