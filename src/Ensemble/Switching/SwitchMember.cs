using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Storage;

namespace Coordination.Ensemble.Switching;

/// <summary>A silo in the place of a ZooKeeper server, before it is a member, as a state machine. It exchanges reports with the
/// other silos, and decides the next stage of its ZooKeeper folder. <see cref="SwitchRules"/> has the reasons.</summary>
/// <remarks>Calls must not overlap.</remarks>
/// <param name="extraSessionTime">See <see cref="SwitchRules.ExtraSessionTime"/>.</param>
internal sealed class SwitchMember(
    MemberId id, IReadOnlyList<EnsembleServer> servers, string clientAddress, long extraSessionTime, IPeers peers,
    SwitchRules rules, SwitchState state)
{
    /// <summary>A server counts as running for this many ticks after its report.</summary>
    public const int MaxReportAge = 20;

    public const string Manual = "docs/migrate/moving.md#if-the-switch-does-not-finish";

    private readonly int[] _voters =
        [.. servers.Where(static server => server.Role == SiloRole.Participant).Select(static server => server.Id).Order()];
    // The last report of each server, and the tick until which it is current.
    private readonly SortedDictionary<int, (FolderReport Report, long Until)> _reports = [];
    private long _now;

    /// <summary>What the other silos receive. Set it only after the folder has stored it.</summary>
    public SwitchState State { get; set; } = state;

    /// <summary>Why its ZooKeeper folder does not count; null if it does. Such a silo looks empty to the others, and goes from
    /// <see cref="SwitchStage.Waiting"/> to <see cref="SwitchStage.Used"/> when it has found their ensemble.</summary>
    public string? JoinsOnlyBecause { get; init; }

    /// <inheritdoc cref="Member.HasFoundData"/>
    public bool HasFoundData => _reports.Values.Any(static each => each.Report.Kind >= FolderKind.Standalone);

    private IEnumerable<(int Server, FolderReport Report)> Running =>
        _reports.Where(each => each.Value.Until >= _now).Select(static each => (each.Key, each.Value.Report));

    // The running voters whose folders count, without this one.
    private List<(int Server, SwitchState Folder)> Partners =>
    [
        .. Running.Where(each => each.Report.Switch is not null && _voters.Contains(each.Server))
            .Select(static each => (each.Server, each.Report.Switch!)),
    ];

    public static string ExplainJoining(string problem) => $"it can only join an ensemble of other silos, because {problem}";

    public void Tick()
    {
        _now++;
        foreach (var server in servers.Where(server => server.Id != id.Server))
            peers.Send(new Probe(new Header(id, new MemberId(server.Id, 0), 0), _now));
    }

    public void Disconnected(int server)
    {
        if (_reports.TryGetValue(server, out var last))
            _reports[server] = (last.Report, long.MinValue);
    }

    public void Receive(Message message)
    {
        if (message is Probe probe)
        {
            // An empty folder would count for the bootstrap of an import by hand, which could compete with the switch.
            // A silo that only joins reports as its member would, so that such an import or a recovered folder can bootstrap.
            var (kind, voters) = JoinsOnlyBecause is null
                ? (FolderKind.Joining, State.Voters)
                : (FolderKind.AwaitsImport, string.Join(", ", _voters));
            var report = new FolderReport(kind, voters, clientAddress, Guid.Empty, 0, ListedFolder: null)
            {
                Switch = JoinsOnlyBecause is null ? State : null,
                Addresses = [.. servers.Where(static server => !server.IsWildcard).Select(Copies.AddressBook.NameOf)],
            };
            peers.Send(new ProbeResponse(new Header(id, probe.From, 0), probe.Number, report));
        }
        else if (message is ProbeResponse response)
        {
            _reports[response.From.Server] = (response.Report, _now + MaxReportAge);
        }
    }

    /// <summary>Returns the state that the folder must store next; null if the silo waits. For <see cref="SwitchStage.Locked"/>,
    /// the folder adds its lock, its zxid and its epoch.</summary>
    public SwitchState? Decide()
    {
        var members = Running.Select(static each => each.Report)
            .Where(static report => report is { Kind: FolderKind.Member, ListedFolder: not null }).ToList();
        // An ensemble without an origin does not report whether it has served. With a leader, it does not need this server.
        bool hasServed = members.Exists(static member => member.HasServed ?? member.HasLeader);
        return ChooseStage(members.FirstOrDefault()) is { } next ? next with { AwaitsService = !hasServed } : null;
    }

    /// <summary>What the silo waits for.</summary>
    public string Explain()
    {
        if (JoinsOnlyBecause is { } problem && Running.All(static each => each.Report.Kind != FolderKind.Member))
            return ExplainJoining(problem);
        if (FindObjection() is { } objection)
            return objection;
        if (State.Promise is { } promise && Partners.All(each => each.Folder.Lock != promise.Lock))
        {
            return $"this server waits for the more recent folder of server {promise.Server}, which imports it or does not run. "
                + $"If that folder was unlocked, or is lost for good, see {Manual}";
        }
        int[] others = [.. _voters.Where(server => server != id.Server && Partners.All(each => each.Server != server))];
        // A majority that still locks its folders needs time, and no further server.
        bool isLocking = SwitchRules.IsMajority(_voters.Length - others.Length, _voters.Length)
            && Partners.Any(static each => each.Folder.Stage == SwitchStage.Waiting);
        if (others.Length == 0 || isLocking)
            return $"the silos choose the most recent folder of ZooKeeper. If that does not end, see {Manual}";
        string unusable = string.Concat(Running.Where(each => others.Contains(each.Server)).Select(static each =>
            $" Server {each.Server} is a silo, but does not count: it lacks --replace-zookeeper or a usable folder of ZooKeeper."));
        string rollback = State.Stage switch
        {
            SwitchStage.Waiting => "To go back, stop this silo and start ZooKeeper",
            SwitchStage.Locked => "To go back, stop this silo, run 'coordination migrate unlock', and start ZooKeeper",
            _ => $"If one of them is lost for good, see {Manual}",
        };
        return $"the switch needs the folders of {(_voters.Length / 2) + 1} of ZooKeeper's {_voters.Length} voters, but lacks "
            + $"those of the servers {string.Join(", ", others)}. Replace the next one. If one is a silo already, read the "
            + $"warnings about its connection.{unusable} {rollback}";
    }

    private SwitchState? ChooseStage(FolderReport? member)
    {
        if (member is not null)
        {
            return State.Stage == SwitchStage.Waiting && JoinsOnlyBecause is null
                ? State with { Stage = SwitchStage.Locked }
                : State with { Stage = SwitchStage.Used, Origin = member.Origin };
        }
        if (JoinsOnlyBecause is not null || !_voters.Contains(id.Server) || FindObjection() is not null)
            return null;
        if (State.Stage == SwitchStage.Waiting)
            return rules.MayLock(1 + Partners.Count, _voters.Length) ? State with { Stage = SwitchStage.Locked } : null;
        return rules.IsFree(State.Stage) ? TryImport() ?? TryPromise() : null;
    }

    private string? FindObjection()
    {
        foreach (var (server, report) in Running)
        {
            if (report.Switch is { } other && !rules.AgreesOnVoters(State.Voters, other.Voters))
                return $"server {server} lists the voters {other.Voters}, but this server lists {State.Voters}. Correct the list";
            if (report is { Kind: FolderKind.Standalone, Origin: not null })
                return $"server {server} has imported ZooKeeper's data, and waits for a majority of silos. Start the others";
            if (report.Kind == FolderKind.Standalone)
                return $"server {server} has data that does not come from this switch. See {Manual}";
            if (report.Kind == FolderKind.Member)
            {
                return $"server {server} belongs to an ensemble of silos, but cannot read its data or does not list this server. "
                    + "Read its output, or add this server with 'coordination ensemble add'";
            }
        }
        return null;
    }

    private SwitchState? TryImport()
    {
        // A promise is for ever, so it also counts when its server has stopped.
        var others = _reports.Where(each => _voters.Contains(each.Key)).Select(static each => each.Value.Report.Switch)
            .OfType<SwitchState>().ToList();
        List<SwitchState> counted = [State];
        for (int i = 0; i < counted.Count; i++)
        {
            long receiver = counted[i].Lock;
            counted.AddRange(others.Where(other => rules.CountsFor(other, receiver)));
            others.RemoveAll(other => rules.CountsFor(other, receiver));
        }
        if (!rules.MayImport(counted.Count, _voters.Length))
            return null;
        var origin = new SwitchOrigin(State.Zxid, counted.Max(static folder => folder.Epoch), extraSessionTime);
        return State with { Stage = SwitchStage.Importing, Origin = origin };
    }

    private SwitchState? TryPromise()
    {
        // A promise ends the simple rollback, so it waits until the switch can succeed.
        var locked = Partners.Where(static each => each.Folder.Stage != SwitchStage.Waiting).ToList();
        if (!SwitchRules.IsMajority(1 + locked.Count, _voters.Length))
            return null;
        var best = (id.Server, Folder: State);
        foreach (var other in locked.Where(static each => each.Folder.Stage == SwitchStage.Locked))
        {
            if (rules.IsMoreRecent(other.Folder, other.Server, best.Folder, best.Server))
                best = other;
        }
        return best.Server == id.Server || State.Promise?.Lock == best.Folder.Lock
            ? null
            : State with { Stage = SwitchStage.Promised, Promise = new SwitchPromise(best.Server, best.Folder.Lock) };
    }
}
