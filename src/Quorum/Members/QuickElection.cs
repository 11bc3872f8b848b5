using Coordination.Consensus;

namespace Coordination.Quorum.Members;

/// <summary>Starts an election without the usual timeout when the connection to the leader is closed, as by a kill.</summary>
/// <remarks>The voters try one after the other, so that they do not split the votes. The pre-vote fails if the others still have
/// their leader.</remarks>
internal sealed class QuickElection(RaftDriver raft)
{
    private long _term;
    private long _next;
    private long _period;
    private long _end = -1;

    public void Disconnected(MemberId member)
    {
        if (member != raft.Node.Leader)
            return;
        raft.Node.ForgetLeader();
        var others = raft.Node.Membership.Voters.Remove(member);
        if (!others.Contains(raft.Id))
            return;
        int distance = Math.Max(1, raft.Options.ElectionTimeout / 20);
        _term = raft.Node.Term;
        _next = raft.Now + (others.IndexOf(raft.Id) * distance);
        _period = others.Length * distance;
        _end = raft.Now + raft.Options.ElectionTimeout;
        Tick();
    }

    public void Tick()
    {
        // In a later term, an election is in progress, which another one would only disturb.
        if (raft.Now > _end || raft.Now < _next || raft.Node.Term != _term || raft.Node.Leader != MemberId.None)
            return;
        _next += _period;
        raft.Node.StartElection();
        raft.Drain();
    }
}
