using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Rows;

namespace Coordination.Ensemble.Health;

/// <summary>Hands the leadership over if the disk of this member is full, and a majority has room.</summary>
/// <remarks>A leader with a full disk rejects the growing writes of all silos. Without such a majority that is right: another
/// leader would accept writes until the members that it needs have exited.
/// <para>It asks twice, because one cause often fills all disks within a moment. The others may then have given up the rows that a
/// continuous backup needs, so a handover would break its chain without any benefit.</para></remarks>
internal sealed class FullLeader(RaftDriver raft, IMemberDisk disk)
{
    // When the others were asked for their health; null while this member waits.
    private long? _askedAt;
    private long _nextQuestion;
    // Whether a majority had room at the previous question.
    private bool _isConfirming;

    public void Tick()
    {
        if (raft.Node.Role != NodeRole.Leader || !disk.IsFull)
        {
            _askedAt = null;
            _isConfirming = false;
        }
        else if (_askedAt is null && raft.Now >= _nextQuestion)
        {
            _askedAt = raft.Now;
            raft.Health.Ask();
        }
        else if (_askedAt is { } asked && raft.Now - asked >= raft.Options.ElectionTimeout)
        {
            _askedAt = null;
            Decide(asked);
        }
    }

    private void Decide(long asked)
    {
        var membership = raft.Node.Membership;
        var able = membership.Voters.Where(voter => raft.Health.Find(voter, asked) is { CanLead: true }).ToList();
        bool hasRoom = able.Count >= membership.Quorum;
        if (hasRoom && !_isConfirming)
        {
            _isConfirming = true;
            return;
        }
        _isConfirming = false;
        // The leader accepts no rows during a transfer, so one that fails must not be repeated at once.
        _nextQuestion = raft.Now + raft.RequestTimeout;
        if (!hasRoom)
            return;
        raft.Node.TransferLeadership(able.MaxBy(voter => raft.Health.Find(voter, asked)?.Priority));
        raft.Drain();
    }
}
