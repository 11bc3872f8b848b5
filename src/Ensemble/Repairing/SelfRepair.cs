using Coordination.Consensus;
using Coordination.Ensemble.Leading;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;

namespace Coordination.Ensemble.Repairing;

/// <summary>What a member does while a file of its own folder is damaged.</summary>
/// <remarks>Raft needs nothing from the checkpoint, so the member votes as before while it fetches another. It can ask any server,
/// because it may be the only one that can lead.</remarks>
internal sealed class SelfRepair(RaftDriver raft, PeerReports reports, RepairRules rules)
{
    private const int ElectionsPerAttempt = 5;
    // A server needs some time to copy and verify a large checkpoint, and ignores repeated requests meanwhile.
    private const int AttemptsPerSource = 15;

    private long _nextHandover;
    private int _handovers;
    private long _nextRequest;
    private MemberId _source;
    private int _attempts;

    public Damage Damage { get; set; }

    private long Interval => ElectionsPerAttempt * raft.Options.ElectionTimeout;

    /// <param name="contacts">Those of the leader; null if this member does not lead.</param>
    public void Tick(Contacts? contacts)
    {
        if (Damage == Damage.None)
        {
            _handovers = 0;
            return;
        }
        // The leader accepts no rows during a transfer, so one that fails is not repeated at once.
        if (raft.Node.IsTransferring)
            _nextHandover = Math.Max(_nextHandover, raft.Now + Interval);
        if (contacts is not null && raft.Now >= _nextHandover && rules.HandsOverWhenDamaged)
            HandOver(contacts);
        if (Damage.HasFlag(Damage.Checkpoint) && raft.Now >= _nextRequest)
            RequestCheckpoint();
    }

    private IEnumerable<ProbeResponse> MembersWithout(Damage damage) => reports.Current.Where(response =>
        response.Report.Ensemble == raft.Log.CommittedState?.Id && (response.Report.Damage & damage) == Damage.None);

    // Not to another damaged member, which would hand the leadership back.
    private void HandOver(Contacts contacts)
    {
        var target = MembersWithout(Damage.Log | Damage.Checkpoint).Select(static response => response.From)
            .FirstOrDefault(member => raft.Node.Membership.IsVoter(member) && contacts.HasCaughtUp(member));
        if (target == MemberId.None)
            return;
        // Also if it succeeds: a server whose silo loads hands the leadership back.
        _nextHandover = raft.Now + (Interval << Math.Min(_handovers++, rules.MaxDoublingsOfHandoverPause));
        raft.Node.TransferLeadership(target);
        raft.Drain();
    }

    private void RequestCheckpoint()
    {
        // A suspended server reports no term, and cannot send its checkpoint.
        var sources = MembersWithout(Damage.Checkpoint).Where(static response => response.Report.Term > 0).ToList();
        if (sources.Count == 0)
            return;
        if (++_attempts > AttemptsPerSource || !sources.Exists(source => source.From == _source))
        {
            // The checkpoint of a server that is far behind may end before this log begins.
            _source = sources.MaxBy(source => (source.From != _source, source.Report.Committed?.Index ?? -1))!.From;
            _attempts = 1;
        }
        _nextRequest = raft.Now + Interval;
        raft.Send(new RepairRequest(raft.To(_source)));
    }
}
