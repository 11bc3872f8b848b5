using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Engine;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>An operator replaces ZooKeeper's servers by silos, kills them between any two durable steps, starts ZooKeeper again,
/// unlocks folders and loses volumes. A watchdog starts ZooKeeper between any check and the step that relies on it. The network
/// delays, reorders and drops messages.</summary>
internal sealed partial class SwitchRun : IPeers
{
    private const int FaultySteps = 1500;
    private const int HealthySteps = 1500;
    private const int SyncLimit = 5;
    private const int StepsPerZooKeeperTick = 100;

    private readonly Random _random;
    private readonly SwitchRules _rules;
    private readonly SwitchedServer[] _servers;
    private readonly ZooKeeperModel _zooKeeper;
    private readonly List<Message> _messages = [];
    private readonly HashSet<(int, int)> _cuts = [];
    private readonly bool _losesData, _undoes, _sharesVolumes, _surges, _importsSlowly;
    private SiloEnsemble? _serving;
    private SwitchState? _import;
    private bool _hasFaults = true, _mayBeStuck;
    // Whether ZooKeeper has run beside a silo on other ports. The silos can then only notice its writes, not prevent them.
    private bool _hasShared;
    private long _now, _lastMajority;

    private SwitchRun(int seed, SwitchRules rules)
    {
        _random = new Random(seed);
        _rules = rules;
        int[] ids = [.. Enumerable.Range(1, _random.Next(3, 6))];
        _servers = [.. ids.Select(id => new SwitchedServer(id) { RunsZooKeeper = true, Voters = ids })];
        _zooKeeper = new ZooKeeperModel(_servers, _random, Trace);
        (_losesData, _undoes) = (_random.Next(3) == 0, _random.Next(2) == 0);
        (_sharesVolumes, _importsSlowly) = (_random.Next(4) == 0, _random.Next(2) == 0);
        _surges = _sharesVolumes && _random.Next(3) == 0;
        if (ids.Length == 5 && _random.Next(4) == 0)
            _servers[0].Voters = ids[..3];
        // The other silos cannot contradict a wrong list that its majority shares. Only the folders can.
        else if (ids.Length == 5 && _random.Next(8) == 0)
            Array.ForEach(_servers[..3], server => (server.Voters, server.StoredVoters) = (ids[..3], ids));
    }

    public List<string> Steps { get; } = [];

    public bool HasServed => _serving is not null;

    /// <returns>The run, and its failure; null if there is none.</returns>
    public static (SwitchRun Run, string? Failure) Play(int seed, SwitchRules rules)
    {
        var run = new SwitchRun(seed, rules);
        try
        {
            run.Play();
            return (run, null);
        }
        catch (SimulationFailure failure)
        {
            return (run, failure.Message);
        }
    }

    public void Send(Message message) => _messages.Add(message);

    public static EnsembleServer LineOf(int id) => new(id, $"host{id}", 2888, 3888, SiloRole.Participant, "");

    private static void Expect(bool condition, string failure)
    {
        if (!condition)
            throw new SimulationFailure(failure);
    }

    private void Trace(string text) => Steps.Add($"{_now}: {text}");

    private void Play()
    {
        _zooKeeper.Elect(withAll: true);
        if (_surges)
            Surge();
        for (; _now < FaultySteps; _now++)
        {
            if (_random.Next(_surges ? 100 : 12) == 0)
                Disturb(_servers[_random.Next(_servers.Length)]);
            Step();
        }
        _hasFaults = false;
        _cuts.Clear();
        foreach (var server in _servers)
        {
            Stop(server);
            server.Voters = [.. _servers.Select(static each => each.Id)];
            StartSilo(server);
        }
        for (; _now < FaultySteps + HealthySteps && !_servers.All(static server => server.Ensemble is not null); _now++)
            Step();
        Expect(_mayBeStuck || _servers.All(static server => server.Ensemble is not null), "progress: the switch does not finish");
        Expect(
            _serving is null || _losesData || _zooKeeper.Acknowledged.IsSubsetOf(_serving.Data) || _servers.Any(HasChanged),
            "unreported: the silos lack a write of ZooKeeper, and no folder shows a change");
    }

    private void Step()
    {
        if (_zooKeeper.HasMajority)
            _lastMajority = _now;
        // A silo passes its checks beside a running ZooKeeper only while that is idle.
        bool isIdle = _surges && _import is null && _zooKeeper.HasMajority;
        if (!isIdle && _random.Next(_zooKeeper.HasMajority ? 60 : 8) == 0)
            _zooKeeper.Elect();
        if (!isIdle && _random.Next(8) == 0 && _zooKeeper.Write())
            Expect(_serving is null || _hasShared, "two services: ZooKeeper acknowledges a write after the switch");
        if (_hasFaults && _random.Next(4) == 0)
            StartZooKeeperBesideSilo(_servers[_random.Next(_servers.Length)]);
        Advance(_servers[_random.Next(_servers.Length)]);
        for (int count = _random.Next(12); count > 0 && _messages.Count > 0; count--)
        {
            int index = _random.Next(_messages.Count);
            var message = _messages[index];
            _messages.RemoveAt(index);
            Deliver(message);
        }
        foreach (var ensemble in _servers.Select(static server => server.Ensemble).OfType<SiloEnsemble>())
        {
            if (ensemble.HasMajority(_servers))
                AcceptWrite(ensemble);
        }
    }

    // Follows the advice of a silo that does not start.
    private void StartSilo(SwitchedServer server)
    {
        server.HasRunSilo = true;
        if (!_rules.IsOwnFolder(server.StoredId, server.Id))
        {
            Lose(server, losesZooKeeper: true);
            server.StoredId = server.Id;
        }
        if (server.Data != SiloData.Member)
            server.LateJoin = null;
        if (_hasFaults && _import is not null && server.Record is null && _random.Next(2) == 0)
            LoseEarlierLog(server);
        if (server.State is { } stored && (server.Data != SiloData.Member || stored.AwaitsService) && !Check(server, stored))
        {
            if (!_rules.MayUnlock(stored.Stage))
                return;
            Unlock(server);
        }
        var start = _rules.ChooseStart(server.Stage, server.Data, () => Counts(server));
        Trace($"a silo starts on {server.Id}: {start}");
        if (start == SwitchStart.Reject)
        {
            server.LoseSiloFolder();
            StartSilo(server);
            return;
        }
        if (!_hasShared && server is { Ensemble.Origin: { } origin, Record: { } record })
        {
            Expect(
                server.LastZxid <= origin.Zxid || _rules.SkipsCheckForLaterWrites(record, origin.Zxid),
                "rejected: a member does not start beside proposals that were never acknowledged");
            Expect(!_rules.HasOutlivedSwitch(record), "false alarm: a folder is reported although no write is lost");
        }
        server.Silo = start;
        if (start is not (SwitchStart.TakePart or SwitchStart.JoinUnlocked) || server.Stage >= SwitchStage.Importing)
            return;
        var state = server.Stage == SwitchStage.Waiting
            ? new SwitchState(SwitchStage.Waiting, string.Join(", ", server.Voters))
            : server.Record!;
        server.Member = new SwitchMember(
            new MemberId(server.Id, server.Folder), [.. server.Voters.Select(LineOf)], "",
            _rules.ExtraSessionTime(SyncLimit, StepsPerZooKeeperTick), this, _rules, state)
        {
            JoinsOnlyBecause = start == SwitchStart.JoinUnlocked ? "its folder does not count" : null,
        };
    }

    private bool Counts(SwitchedServer server) => _rules.Counts(isIntact: !server.HasGap, server.Epoch, server.Voters.Length)
        && (server.HasLogs || _rules.CountsWithoutLogs(isConfirmed: false))
        && _rules.ListsAllVoters(server.Voters.Select(static id => (long)id), server.StoredVoters.Select(static id => (long)id));

    private bool HasChanged(SwitchedServer server) => server.Record is { Stage: not SwitchStage.Waiting } record
        && (!server.IsLocked || _rules.HasLaterTransaction(record, server.LastZxid));

    // A silo exits if its check before a state fails.
    private bool Check(SwitchedServer server, SwitchState next)
    {
        server.CheckedZxid = server.LastZxid;
        bool checksLock = next.Lock != 0 && (_rules.ChecksLock(next.Stage) || _rules.ChecksUntilServed(next));
        bool mayJoin = _rules.MayJoin(next) && (next.Stage != SwitchStage.Used || _rules.MayJoinWithFiles(next, server.LastZxid));
        if (mayJoin && !(checksLock && HasChanged(server)))
            return true;
        Trace($"the silo on {server.Id} finds that ZooKeeper has run");
        server.StopSilo();
        return false;
    }

    // One check or one durable effect at most.
    private void Advance(SwitchedServer server)
    {
        var before = (server.Record, server.IsLocked, server.Data);
        if (server.Checked is { } next)
            Store(server, next);
        else if (server.Member is { } member)
            Decide(server, member);
        else if (server.Silo == SwitchStart.TakePart)
            Import(server);
        else if (server is { Silo: not null, State.AwaitsService: true } && (server.Ensemble is not null || _random.Next(2) == 0))
            CheckUntilServed(server, server.State);
        else if (server is { Silo: not null, Ensemble: null })
            BootstrapOrJoin(server);
        if (_hasFaults && before != (server.Record, server.IsLocked, server.Data) && _random.Next(6) == 0)
        {
            Stop(server);
            StartZooKeeper(server);
        }
    }

    private void Decide(SwitchedServer server, SwitchMember member)
    {
        member.Tick();
        if (member.Decide() is not { } next)
        {
            // The silo also checks while it waits, but a quick switch can end between two of those checks.
            if (_importsSlowly && member.State.AwaitsService && _random.Next(4) == 0)
                Check(server, member.State);
            return;
        }
        if (next.Stage == SwitchStage.Locked && !server.IsLocked)
        {
            Expect(
                2 * _servers.Count(static each => each.HasRunSilo) > _servers.Length,
                "rollback: a folder is locked while a majority has only run ZooKeeper");
            (server.Record, server.IsLocked) = (member.State, true);
            return;
        }
        if (next.Stage == SwitchStage.Locked)
            next = next with { Lock = _random.NextInt64() | 1, Zxid = server.LastZxid, Epoch = server.Epoch };
        if (Check(server, next))
            server.Checked = next;
    }

    private void CheckUntilServed(SwitchedServer server, SwitchState record)
    {
        if (Check(server, record) && server.Ensemble is not null && ReferenceEquals(server.Ensemble, _serving))
            server.Checked = record with { AwaitsService = false };
    }

    private void Store(SwitchedServer server, SwitchState next)
    {
        Trace($"{server.Id} stores {next}");
        Expect(
            next.Stage is not (SwitchStage.Promised or SwitchStage.Importing) || server.CheckedZxid <= next.Zxid,
            "stale report: a folder counts although the silo has seen a later transaction than it has reported");
        if (next.Stage == SwitchStage.Imported && server.Stage == SwitchStage.Importing)
        {
            Expect(_import is null, "two imports: a second import is complete");
            (_import, server.Silo) = (next, SwitchStart.Bootstrap);
        }
        if (next.Lock == 0)
            server.LateJoin = next;
        else
            server.Record = next;
        server.Checked = null;
        server.Member?.State = next;
        if (next.Stage >= SwitchStage.Importing)
            server.Member = null;
        if (next.Stage == SwitchStage.Used)
            server.Silo = SwitchStart.Join;
    }

    private void Import(SwitchedServer server)
    {
        if (_importsSlowly && _hasFaults && _random.Next(20) > 0)
            return;
        if (server.Imported is null)
        {
            server.LoseSiloFolder();
            server.Imported = [.. server.Log];
            return;
        }
        var next = server.Record! with { Stage = SwitchStage.Imported };
        if (Check(server, next))
            server.Checked = next;
    }

    private void BootstrapOrJoin(SwitchedServer server)
    {
        var reached = _servers.Where(other => other != server && other.Silo is not null && Reaches(server.Id, other.Id)).ToList();
        if (reached.Find(static other => other.Ensemble is not null)?.Ensemble is { } ensemble)
        {
            Join(server, ensemble);
            return;
        }
        var empty = reached.Where(static other => other.Data == SiloData.None).ToList();
        bool begins = server.Silo == SwitchStart.Bootstrap
            ? SwitchRules.IsMajority(1 + empty.Count, server.Voters.Length)
            : !_rules.ForbidsEmptyEnsemble
                && empty.Count(static other => other.Silo is SwitchStart.Join or SwitchStart.JoinUnlocked) == _servers.Length - 1;
        if (!begins)
            return;
        Trace($"{server.Id} bootstraps");
        server.Ensemble = new SiloEnsemble(server.Imported ?? [], server.Record?.Origin, _servers.ToDictionary(
            static each => each.Id,
            each => each == server || empty.Contains(each)
                ? LineOf(each.Id) with { Folder = each.Folder, IsVoter = true }
                : _rules.ListAbsent(LineOf(each.Id))));
    }

    private void Join(SwitchedServer server, SiloEnsemble ensemble)
    {
        bool isAdmitted = ensemble.Servers[server.Id].Folder == server.Folder || ensemble.HasMajority(_servers);
        if (server.Data != SiloData.None || !isAdmitted)
            return;
        Trace($"{server.Id} joins");
        ensemble.Servers[server.Id] = LineOf(server.Id) with { Folder = server.Folder, IsVoter = true };
        server.Ensemble = ensemble;
    }

    private bool Reaches(int one, int other) => !_cuts.Contains((one, other)) && !_cuts.Contains((other, one));

    private void Deliver(Message message)
    {
        var server = _servers[message.To.Server - 1];
        if (server.Silo is null || !Reaches(message.From.Server, server.Id) || (_hasFaults && _random.Next(10) == 0))
            return;
        if (server.Member is { } member)
        {
            member.Receive(message);
            return;
        }
        if (message is not Probe probe || server.Silo == SwitchStart.TakePart)
            return;
        var kind = server.Data switch
        {
            SiloData.Member => FolderKind.Member,
            SiloData.Imported => FolderKind.Standalone,
            _ => FolderKind.AwaitsImport,
        };
        var report = new FolderReport(kind, "", "", Guid.Empty, 0, server.Ensemble?.Servers[probe.From.Server].Folder)
        {
            Origin = server.Silo == SwitchStart.Bootstrap ? server.Record!.Origin : server.Ensemble?.Origin,
            HasServed = server.Ensemble is not null && ReferenceEquals(server.Ensemble, _serving),
        };
        Send(new ProbeResponse(new Header(new MemberId(server.Id, server.Folder), probe.From, 0), probe.Number, report));
    }

    private void AcceptWrite(SiloEnsemble ensemble)
    {
        Expect(2 * ensemble.FindRunningVoters(_servers).Count > _servers.Length, "minority: fewer silos than a majority serve");
        if (ReferenceEquals(_serving, ensemble))
            return;
        Expect(_serving is null, "two services: a second ensemble of silos accepts writes");
        _serving = ensemble;
        if (_hasShared)
        {
            Expect(
                !ensemble.FindRunningVoters(_servers).Any(server => HasSeenLostWrite(server, ensemble)),
                "ignored proof: a silo completes the first majority although it has seen a write that the silos lack");
            return;
        }
        Expect(_zooKeeper.Acknowledged.IsSubsetOf(ensemble.Data), "lost write: the silos lack a write of ZooKeeper");
        long lastPing = _zooKeeper.HasLeader ? _lastMajority + ((SyncLimit + 1) * StepsPerZooKeeperTick) : 0;
        Expect(
            _now + (ensemble.Origin?.ExtraSessionMilliseconds ?? 0) >= lastPing,
            "two holders: a session can expire while its client relies on ZooKeeper's leader");
    }

    // A late folder cannot tell an acknowledged write of a known epoch from a mere proposal.
    private bool HasSeenLostWrite(SwitchedServer server, SiloEnsemble ensemble)
    {
        long zxid = server.CheckedZxid;
        return ensemble.Origin is { } origin
            && _zooKeeper.Acknowledged.Contains(zxid) && !ensemble.Data.Contains(zxid)
            && ((server.LateJoin is null && zxid > server.Record?.Zxid)
                || Zxid.EpochOf(zxid) > Math.Max(origin.Epoch, Zxid.EpochOf(origin.Zxid)));
    }
}
