using System.Diagnostics.CodeAnalysis;
using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Health;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

// The reports that members exchange about their folders, and what follows from them. RepairRules has the reasons.
internal sealed partial class Member
{
    private readonly RepairOptions _repair;
    // The members whose connections are being closed. Their remaining messages are ignored.
    private readonly List<MemberId> _disconnecting = [];
    private PeerReports _reports;
    private HistoryGuard _guard;
    private SelfRepair _selfRepair;
    // Only for the leader.
    private Replacements? _replacements;

    public AddressBook Addresses { get; private set; }

    public PeerScreen Screen { get; private set; }

    /// <summary>The files of this member that are known to be damaged.</summary>
    public Damage Damage => _selfRepair.Damage;

    /// <summary>Why this member does not serve, although it may be listed and have a leader; null if there is no reason.</summary>
    public string? Conflict => _guard.Contradiction ?? _discovery.Rival;

    /// <summary>Whether the member must continue with an empty folder and a new id, because its folder is outdated, or damaged and
    /// removed. A call throws a <see cref="LogCorruptException"/> then.</summary>
    public bool HasGivenUpId => _guard.IsOutdated || GivesUpDamagedLog;

    private bool GivesUpDamagedLog => Damage.HasFlag(Damage.Log) && _repair.Rules.GivesUpDamagedLog(_discovery.IsRemoved);

    /// <summary>Reports a new connection, before its first message.</summary>
    public void Connected(MemberId member)
    {
        _raft.ReportConnectionChange(member);
        _disconnecting.Remove(member);
        _reports.Connected(member);
        ProcessPending();
    }

    /// <summary>Reports which files are damaged now.</summary>
    public void ReportDamage(Damage damage)
    {
        _selfRepair.Damage = damage;
        foreach (var peer in _reports.Current)
            Answer(peer.From, number: 0, witnessed: null);
    }

    [MemberNotNull(nameof(_reports), nameof(_guard), nameof(_selfRepair), nameof(_discovery), nameof(Addresses), nameof(Screen))]
    private void BeginReports()
    {
        _reports = new PeerReports(_raft);
        _guard = new HistoryGuard(_raft, _reports, _repair.Rules);
        _selfRepair = new SelfRepair(_raft, _reports, _repair.Rules);
        _discovery = new Discovery(_raft, _reports, _repair);
        Addresses = new AddressBook(_raft, _reports, _repair.CopyRules);
        Screen = new PeerScreen(_raft, Addresses, _guard, _repair);
        Health.ReadData = () => Damage != Damage.None ? DataState.Damaged
            : _repair.Digests.Differing.Count > 0 ? DataState.Different : DataState.Intact;
    }

    private void TickRepair()
    {
        _reports.Tick();
        UpdateLeader();
        _selfRepair.Tick(_leader?.Contacts);
        _replacements?.Tick(isLeaderIntact: Damage == Damage.None);
        if (GivesUpDamagedLog)
            throw new LogCorruptException("its log is damaged, and the leader has removed its folder from the ensemble");
    }

    private string? ExplainWaiting() => _discovery.Obstacle is { } obstacle && Screen.Report().Problems is [var first, ..]
        ? $"{obstacle}. Also, {first.Text}"
        : _discovery.Obstacle;

    // If the asker has another history, the mark is that of its copy. It would give up intact files, and cannot always know better.
    private LogMark? FindWitnessed(Probe probe) =>
        probe.Committed is { } row && Screen.Contradicts(row) ? null : _reports.FindWitnessed(probe.From);

    private void Answer(MemberId asker, long number, LogMark? witnessed)
    {
        var state = Log.CommittedState;
        var committed = state is not null && DurableCommitIndex > 0 ? Log.Find(DurableCommitIndex) : null;
        var report = new FolderReport(
            _discovery.Kind, _raft.Options.Participants, _raft.Options.ClientAddress, state?.Id ?? Guid.Empty, state?.Version ?? 0,
            state?.Find(asker.Server)?.Folder)
        {
            Term = Node.Term,
            HasLeader = Leader != MemberId.None,
            FormatLevel = _raft.Options.FormatLevel,
            Committed = committed is { } row ? new LogMark(row.Term, row.Index) : null,
            CommittedChecksum = committed?.Checksum,
            Witnessed = witnessed,
            Predecessors = state?.Predecessors,
            Origin = state is null ? _raft.Options.Origin : state.Origin,
            HasServed = state?.Origin is null ? null : state.Registrations > 0,
            Addresses = Addresses.Named,
            Damage = Damage,
            AutoReplace = _repair.AutoReplace,
            FormerFolders = state is null ? _repair.FormerFolders : null,
            Digests = _repair.Digests.Recent(),
        };
        _raft.Send(new ProbeResponse(_raft.To(asker), number, report));
    }

    private void ReceiveReport(ProbeResponse response)
    {
        if (!Screen.Review(response))
        {
            _disconnecting.Add(response.From);
            _peers.Disconnect(response.From);
            return;
        }
        _guard.Check(response);
        _reports.Receive(response);
        _discovery.Receive(response);
        _leader?.Receive(response);
        _replacements?.Receive(response, isLeaderIntact: Damage == Damage.None);
        if (response.Report is { Digests.Count: > 0 } report && report.Ensemble == Log.CommittedState?.Id)
            _repair.Digests.Compare(response.From.Server, report.Digests);
        else
            _repair.Digests.Forget(response.From.Server);
        BootstrapIfDue();
    }
}
