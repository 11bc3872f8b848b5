using Coordination.Consensus;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Health;

/// <summary>Asks a leader with a lower priority for its leadership, when this member has been able to lead for a while.</summary>
/// <remarks>Elections ignore priorities, so that no priority can delay one. The follower asks with the operator's command, which
/// leaders of all versions execute.</remarks>
internal sealed class PreferredLeader(RaftDriver raft)
{
    // Each request doubles the next wait, so that a server that fails as the leader does not interrupt the writes regularly.
    private const int MaxDoublings = 5;

    private long _term;
    private long _waitingSince;
    // When the others were asked for their health; null while this member waits.
    private long? _askedAt;
    private bool _hasYielded;
    private int _doublings;
    private long _lastRequest;

    public void Tick()
    {
        if (raft.Options.Priority == 0)
            return;
        if (raft.Leader == MemberId.None || raft.Leader == raft.Id || raft.Node.Term != _term || !raft.Health.Own.CanLead)
        {
            (_term, _waitingSince, _askedAt, _hasYielded) = (raft.Node.Term, raft.Now, null, false);
            return;
        }
        if (raft.Now - _lastRequest > (long)raft.Options.PriorityDelay << (MaxDoublings + 1))
            _doublings = 0;
        if (_askedAt is null && raft.Now - _waitingSince >= (long)raft.Options.PriorityDelay << _doublings)
        {
            _askedAt = raft.Now;
            raft.Health.Ask();
        }
        else if (_askedAt is { } asked && raft.Now - asked >= raft.Options.ElectionTimeout)
        {
            (_waitingSince, _askedAt) = (raft.Now, null);
            if (OutranksLeader(asked) && !TryYield(asked))
                Request();
        }
    }

    private bool OutranksLeader(long asked)
    {
        if (raft.Health.Find(raft.Leader, asked) is not { } leader)
            return false;
        // A leader with a fast disk gives up the transfer before a slow disk has flushed the vote.
        return raft.Options.Priority > leader.Priority
            && (raft.Flushes.State == DiskState.Normal || leader.Disk != DiskState.Normal);
    }

    // Two requests at the same time could split the votes. But the better voter may never ask, so this member yields only once.
    private bool TryYield(long asked)
    {
        _hasYielded = !_hasYielded && raft.Node.Membership.Voters.Any(voter =>
            raft.Health.Find(voter, asked) is { CanLead: true } other
            && (other.Priority, raft.Id.Server).CompareTo((raft.Options.Priority, voter.Server)) > 0);
        return _hasYielded;
    }

    // It is sent once. A repetition could reach a later leader with a higher priority.
    private void Request()
    {
        (_doublings, _lastRequest) = (Math.Min(_doublings + 1, MaxDoublings), raft.Now);
        var transfer = new Command(CommandKind.Transfer) { ServerId = raft.Id.Server };
        raft.Send(new CommandRequest(raft.ToLeader, raft.NextNumber(), transfer));
    }
}
