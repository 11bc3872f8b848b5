using Coordination.Consensus;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Storage;

namespace Coordination.Ensemble.Members;

/// <summary>Asks the other servers for their folders while there is no leader. The answers show whether this server has to found
/// the ensemble, or else why it waits.</summary>
internal sealed class Discovery(RaftDriver raft, PeerReports reports, RepairOptions repair)
{
    // Members try to connect after little more than one election timeout, and an attempt can take longer than that.
    private const int ElectionsBeforeFoundingAlone = 8;
    private const string NoMajority = "no leader is elected; a majority of the participants must run and reach each other, "
        + "with matching secrets or certificates";
    private const string Recover = ". If a majority of the silos' folders is lost for good, run 'coordination ensemble recover' on "
        + "a remaining one: see docs/operate/disasters.md#a-majority-is-lost";

    private readonly SortedDictionary<int, ProbeResponse> _responses = [];
    private readonly ProbeRounds _rounds = new(raft);
    private bool _isUnlisted;

    /// <summary>Why the server has no leader, for the operator; null if that is not known yet.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Set for good when a member of another ensemble, which lists this server, has called.</summary>
    public string? Rival { get; private set; }

    /// <summary>Whether the ensemble has removed this member, or replaced its folder.</summary>
    public bool IsRemoved =>
        _isUnlisted || (State is not null && !State.Contains(raft.Id) && !raft.Log.LatestState!.Contains(raft.Id));

    public FolderKind Kind =>
        State is not null ? FolderKind.Member
        : raft.Log.Tail.Position > 0 ? FolderKind.Standalone
        : raft.Node.Term > 0 || repair.Rules.IsJoining(repair.FormerFolders.Count > 0) ? FolderKind.Joining
        : raft.Options.AwaitsImport ? FolderKind.AwaitsImport
        : FolderKind.Empty;

    private EnsembleState? State => raft.Log.CommittedState;

    private IEnumerable<EnsembleServer> OtherParticipants =>
        raft.Options.Servers.Where(server => server.Id != raft.Id.Server && server.Role == SiloRole.Participant);

    private bool IsEmptyFounder => Kind == FolderKind.Empty && raft.Id.Server
        == raft.Options.Servers.Where(static server => server.Role == SiloRole.Participant).Min(static server => server.Id);

    private ProbeResponse? FormerMember => reports.Latest.FirstOrDefault(static each => each.Report.Kind == FolderKind.Member);

    /// <inheritdoc cref="RepairRules.ListensBeforeFounding"/>
    private bool MayHaveFormerMembers => repair.Rules.ListensBeforeFounding && (reports.AwaitsAnswer || FormerMember is not null
        || (!OtherParticipants.Any() && raft.Now < ElectionsBeforeFoundingAlone * raft.Options.ElectionTimeout));

    public void Tick()
    {
        if (raft.Leader != MemberId.None)
        {
            (Obstacle, _isUnlisted) = (ExplainTransfer(), false);
            _rounds.Forget();
            _responses.Clear();
        }
        else if (_rounds.IsDue)
        {
            if (_rounds.Current != 0)
                Obstacle = Explain();
            _rounds.Begin();
            _responses.Clear();
            foreach (int id in reports.Servers)
                raft.SendProbe(new MemberId(id, 0), _rounds.Current);
        }
    }

    public void Receive(ProbeResponse response)
    {
        var (caller, report) = (response.From.Server, response.Report);
        // A suspended server reports no term. A founder leads the one after that of its first list.
        long term = report.Term > 0 ? report.Term : Zxid.EpochOf(report.Version) + 1;
        if (State is not null && report is { Kind: FolderKind.Member, ListedFolder: not null } && report.Ensemble != State.Id
            && State.Find(caller) is null && repair.Rules.Yields(report.HasLeader, term, raft.Node.Term))
        {
            Rival ??= $"server {caller} belongs to another ensemble that lists this server. If this folder was recovered, or that "
                + "ensemble is obsolete, stop its servers and restart this one. Otherwise this ensemble was probably founded after "
                + "the loss of a data folder: save what clients have written here, move the folder aside, and run 'coordination "
                + $"ensemble replace {raft.Id.Server}' at server {caller}";
        }
        if (!_rounds.IsRecent(response.Number))
            return;
        _responses[caller] = response;
        _isUnlisted |= report.Ensemble == State?.Id && report.Version > State.Version && report.ListedFolder != raft.Id.Folder;
    }

    /// <summary>Returns the servers of a new ensemble if this server is its founder: the only one with data, or else the
    /// participant with the lowest id.</summary>
    public IReadOnlyList<EnsembleServer>? TryBootstrap()
    {
        bool hasData = Kind == FolderKind.Standalone;
        if (State is not null || !repair.Rules.IsFoundingAllowed(repair.NoFounding) || MayHaveFormerMembers)
            return null;
        if (hasData && raft.Options.Origin is not null)
            return TryBootstrapAfterSwitch();
        if (!hasData && (!IsEmptyFounder || repair.NoEmptyFounding))
            return null;
        if (raft.Options.Servers.First(server => server.Id == raft.Id.Server).Role != SiloRole.Participant
            || _responses.Values.Any(static response => response.Report.Kind >= FolderKind.Standalone))
        {
            return null;
        }
        int empty = OtherParticipants.Count(server =>
            _responses.GetValueOrDefault(server.Id)?.Report is { } report && report.Participants == raft.Options.Participants
            && (report.Kind == FolderKind.Empty || (hasData && report.Kind == FolderKind.AwaitsImport)));
        return raft.Options.StoreRules.CanBootstrap(empty, OtherParticipants.Count())
            ? [.. raft.Options.Servers.Select(AsFounded).OrderBy(static server => server.Id)]
            : null;
    }

    /// <summary>Returns the highest format level that this server and all responding ones permit.</summary>
    /// <remarks>A server of 0.8.0 reports none, and may permit only the lowest. The leader then raises the level later.</remarks>
    public int FindCommonFormatLevel() => _responses.Values
        .Select(static response => response.Report.FormatLevel ?? LogFormat.EnsembleLevel).Append(raft.Options.FormatLevel).Min();

    // The promises have made this import the only one, so the other voters only need empty folders. The absent ones keep their
    // votes, so a majority must respond. The others get a moment, because an ensemble that includes them has a spare voter.
    private IReadOnlyList<EnsembleServer>? TryBootstrapAfterSwitch()
    {
        if (_responses.Values.Any(static response => response.Report is { Kind: >= FolderKind.Standalone, Switch: null }))
            return null;
        int voters = 1 + OtherParticipants.Count();
        int present = 1 + OtherParticipants.Count(IsPresent);
        if (!SwitchRules.IsMajority(present, voters) || (present < voters && raft.Now < raft.Options.ElectionTimeout))
            return null;
        var rules = new SwitchRules();
        var servers = raft.Options.Servers.Select(server => IsPresent(server) ? AsFounded(server) : rules.ListAbsent(server));
        return [.. servers.OrderBy(static server => server.Id)];

        bool IsPresent(EnsembleServer server) => server.Id == raft.Id.Server
            || _responses.GetValueOrDefault(server.Id)?.Report.Participants == raft.Options.Participants;
    }

    private EnsembleServer AsFounded(EnsembleServer server)
    {
        if (server.Id == raft.Id.Server)
        {
            var named = _responses.Values.SelectMany(static response => response.Report.Addresses ?? []);
            var self = WildcardHosts.Assume(WildcardHosts.Resolve(server, raft.Options.Servers, named), raft.Options.AssumedHost);
            return self.Advertising(raft.Options.ClientAddress) with { Folder = raft.Id.Folder, IsVoter = true };
        }
        return server.Role == SiloRole.Participant && _responses.TryGetValue(server.Id, out var response)
            ? server.Advertising(response.Report.ClientAddress) with { Folder = response.From.Folder, IsVoter = true }
            : server;
    }

    // An observer of ZooKeeper opens all its connections itself, so its firewall can block the one for the checkpoint.
    private string? ExplainTransfer() => State is null && repair.FormerFolders.Count == 0
        && raft.Options.Servers.FirstOrDefault(server => server.Id == raft.Id.Server) is { Role: SiloRole.Observer } self
            ? $"it needs the data of the leader, which connects to {self.Address} to send it. If that takes long, let the firewall "
                + "admit the voters to that port"
            : null;

    private string Explain()
    {
        var members = _responses.Values.Where(static response => response.Report.Kind == FolderKind.Member).ToList();
        // A suspended member does not know its ensemble.
        var suspended = members.Find(static member => member.Report.Ensemble == Guid.Empty);
        members.RemoveAll(static member => member.Report.Ensemble == Guid.Empty);
        if (suspended is not null && (members.Count == 0 || (State is not null && !IsRemoved)))
            return $"server {suspended.From.Server} cannot read its data folder, and no leader is elected. Its output says why";
        if (State is not null && members.Find(member => member.Report.Ensemble != State.Id) is { } foreign)
            return $"server {foreign.From.Server} belongs to another ensemble than this data folder";
        if (State is not null && !IsRemoved)
            return State.Origin is null ? NoMajority : NoMajority + Recover;
        if (members.MaxBy(static member => member.Report.Version) is { } latest)
        {
            // Only a leader admits a server.
            bool isStuck = Kind != FolderKind.Standalone && !_responses.Values.Any(
                static response => response.Report.HasLeader || response.Report.Kind == FolderKind.Standalone);
            return ExplainRecovery(members) + ExplainAdmission(latest) + (isStuck ? Recover : "");
        }
        if (State is null && repair.FormerFolders.Count > 0)
            return "the data of this server was damaged and is in the subfolder 'damaged', but no server with data answers";
        return Kind is FolderKind.Member or FolderKind.Joining ? NoMajority : ExplainFounding();
    }

    // An old member keeps a recovered folder from founding. It has no leader, so no command could admit this server either.
    private string ExplainRecovery(List<ProbeResponse> members)
    {
        var founder = _responses.Values.FirstOrDefault(static response => response.Report.Kind == FolderKind.Standalone);
        return founder is null || Kind != FolderKind.Empty || members.Exists(static member => member.Report.HasLeader)
            ? ""
            : $"if the folder of server {founder.From.Server} was recovered or restored, start server {members[0].From.Server} "
                + "with an empty one, and keep this server running. Otherwise ";
    }

    private string ExplainAdmission(ProbeResponse member)
    {
        var (id, other) = (raft.Id.Server, member.From.Server);
        // A recovered folder looks like that of a standalone silo, and can have the only copy of the last writes.
        if (Kind == FolderKind.Standalone)
        {
            return $"server {other} belongs to an ensemble, and this data folder has other data. If this folder was recovered or "
                + $"restored, keep it, and start server {other} with an empty one. Otherwise move this folder aside to join";
        }
        return member.Report.ListedFolder switch
        {
            null => $"server {id} is not a member. Add it with 'coordination ensemble add'",
            { } folder when folder == 0 || folder == raft.Id.Folder => NoMajority,
            EnsembleServer.UnreplacedFolder => "the leader admits it in place of ZooKeeper when a majority of the silos is healthy",
            { } folder when repair.AutoReplace || repair.FormerFolders.Contains(folder) =>
                $"server {id} had another data folder. The leader replaces it when a majority is healthy without it",
            _ => $"server {id} had another data folder. If that one is lost, run 'coordination ensemble replace {id}'",
        };
    }

    private string ExplainFounding()
    {
        if (FormerMember is { } member)
            return $"server {member.From.Server} has called as the member of an ensemble, so this server founds none";
        if (raft.Options.Origin is not null)
            return "it has imported ZooKeeper's data, and needs an answer from a majority of the voters. Start their silos";
        if (raft.Options.JoinsOnlyBecause is { } problem)
            return SwitchMember.ExplainJoining(problem);
        if (_responses.Values.FirstOrDefault(static response => response.Report.Switch is not null) is { } switching)
            return $"server {switching.From.Server} replaces ZooKeeper in place, and this one does not. See {SwitchMember.Manual}";
        if (repair.NoFounding)
            return "this data folder belongs to no ensemble, no member of one answers, and --no-founding forbids a new one";
        if (repair.NoEmptyFounding && IsEmptyFounder && _responses.Values.All(static each => each.Report.Kind == FolderKind.Empty))
        {
            return "this data folder is empty. If the ensemble exists, check --data-dir, and start its other servers. To bootstrap "
                + "a new one, create an empty file with the name founding in this folder, and restart the server";
        }
        if (OtherParticipants.Where(server => !_responses.ContainsKey(server.Id)).Select(static server => server.Id).ToList()
            is [_, ..] missing)
        {
            return $"an empty or new folder needs an answer from all participants, but has none from {string.Join(", ", missing)}";
        }
        string participants = raft.Options.Participants;
        var answers = OtherParticipants.Select(server => _responses[server.Id]);
        if (answers.FirstOrDefault(response => response.Report.Participants != participants) is { } other)
            return $"server {other.From.Server} lists the participants {other.Report.Participants}, this one {participants}";
        var kinds = _responses.Values.Select(static response => (response.From.Server, response.Report.Kind))
            .Append((raft.Id.Server, Kind)).Order().ToLookup(static each => each.Kind, static each => each.Server);
        return kinds[FolderKind.Standalone].Count() > 1
                ? $"servers {string.Join(", ", kinds[FolderKind.Standalone])} have data. Only one folder of a new ensemble may"
            : kinds.Contains(FolderKind.Joining)
                ? $"server {kinds[FolderKind.Joining].First()} was joining an ensemble whose data is lost. Move its folder aside"
            : kinds.Contains(FolderKind.AwaitsImport) && !kinds.Contains(FolderKind.Standalone)
                ? "the dataDir has data of ZooKeeper. Stop one silo, and run 'coordination migrate import' into its emptied folder"
            : repair.NoEmptyFounding && Kind == FolderKind.Empty && !kinds.Contains(FolderKind.Standalone)
                ? "all data folders are empty. To bootstrap a new ensemble, the voter with the lowest id needs an empty file with "
                    + "the name founding in its folder"
            : MayHaveFormerMembers ? "it founds one in a moment, unless the member of an existing one connects"
            : "the ensemble is being founded";
    }
}
