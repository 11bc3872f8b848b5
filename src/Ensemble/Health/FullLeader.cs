using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;

namespace Coordination.Ensemble.Health;

/// <summary>Hands the leadership over if the disk of this member is full, and a majority has room.</summary>
/// <remarks>A leader with a full disk rejects the growing writes of all silos. Without such a majority that is right: another
/// leader would accept writes until the members that it needs have exited.</remarks>
internal sealed class FullLeader(RaftDriver raft, IMemberDisk disk)
{
    // When the others were asked for their health; null while this member waits.
    private long? _askedAt;
    private long _nextQuestion;

    public void Tick()
    {
        if (raft.Node.Role != NodeRole.Leader || !disk.IsFull)
        {
            _askedAt = null;
        }
        else if (_askedAt is null && raft.Now >= _nextQuestion)
        {
            _askedAt = raft.Now;
            raft.Health.Ask();
        }
        else if (_askedAt is { } asked && raft.Now - asked >= raft.Options.ElectionTimeout)
        {
            // The leader accepts no rows during a transfer, so one that fails must not be repeated at once.
            (_askedAt, _nextQuestion) = (null, raft.Now + raft.RequestTimeout);
            HandOverIfMajorityHasRoom(asked);
        }
    }

    private void HandOverIfMajorityHasRoom(long asked)
    {
        var membership = raft.Node.Membership;
        var able = membership.Voters.Where(voter => raft.Health.Find(voter, asked) is { CanLead: true }).ToList();
        if (able.Count < membership.Quorum)
            return;
        raft.Node.TransferLeadership(able.MaxBy(voter => raft.Health.Find(voter, asked)?.Priority));
        raft.Drain();
    }
}
