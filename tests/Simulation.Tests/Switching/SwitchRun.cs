using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Members;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Switching;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Switching;

/// <summary>An operator replaces ZooKeeper's servers by silos, kills them between any two durable steps, starts ZooKeeper again,
/// unlocks folders and loses volumes. The network delays, reorders and drops messages.</summary>
internal sealed class SwitchRun : IPeers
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
    private readonly bool _losesData, _undoes;
    private SiloEnsemble? _serving;
    private SwitchState? _import;
    private bool _hasFaults = true, _mayBeStuck;
    private long _now, _lastMajority;

    private SwitchRun(int seed, SwitchRules rules)
    {
        _random = new Random(seed);
        _rules = rules;
        int[] ids = [.. Enumerable.Range(1, _random.Next(3, 6))];
        _servers = [.. ids.Select(id => new SwitchedServer(id) { RunsZooKeeper = true, Voters = ids })];
        _zooKeeper = new ZooKeeperModel(_servers, _random, Trace);
        (_losesData, _undoes) = (_random.Next(3) == 0, _random.Next(2) == 0);
        if (ids.Length == 5 && _random.Next(4) == 0)
            _servers[0].Voters = ids[..3];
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
        for (; _now < FaultySteps; _now++)
        {
            if (_random.Next(12) == 0)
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
    }

    private void Step()
    {
        if (_zooKeeper.HasMajority)
            _lastMajority = _now;
        if (_random.Next(_zooKeeper.HasMajority ? 60 : 8) == 0)
            _zooKeeper.Elect();
        if (_random.Next(8) == 0 && _zooKeeper.Write())
            Expect(_serving is null, "two services: ZooKeeper acknowledges a write after the switch");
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

    private void Disturb(SwitchedServer server)
    {
        switch (_random.Next(12))
        {
            case < 3 when server.Silo is null:
                Stop(server);
                StartSilo(server);
                break;
            case 3 or 4:
                Stop(server);
                StartZooKeeper(server);
                break;
            case 5:
                var link = (server.Id, _random.Next(1, _servers.Length + 1));
                if (!_cuts.Remove(link))
                    _cuts.Add(link);
                break;
            case 6 when _undoes && server.Record is not null && _rules.MayUnlock(server.Stage):
                Stop(server);
                Unlock(server);
                StartZooKeeper(server);
                break;
            case 7 when _undoes && server.Stage == SwitchStage.Locked:
                Stop(server);
                Trace($"the lock of {server.Id} is deleted by hand");
                server.IsLocked = false;
                StartZooKeeper(server);
                break;
            case 8 or 9 when _losesData:
                Stop(server);
                Lose(server, losesZooKeeper: _random.Next(3) == 0);
                break;
        }
    }

    private void Stop(SwitchedServer server)
    {
        Trace($"{server.Id} stops");
        server.Stop();
        _zooKeeper.Stopped(server);
    }

    private void StartZooKeeper(SwitchedServer server)
    {
        server.RunsZooKeeper = server is { IsLocked: false, IsWiped: false };
        Trace($"ZooKeeper {(server.RunsZooKeeper ? "starts" : "does not start")} on {server.Id}");
    }

    private void Unlock(SwitchedServer server)
    {
        Trace($"{server.Id} is unlocked");
        _mayBeStuck |= server.Stage != SwitchStage.Waiting;
        (server.Record, server.IsLocked) = (null, false);
    }

    private void Lose(SwitchedServer server, bool losesZooKeeper)
    {
        Trace($"{server.Id} loses {(losesZooKeeper ? "both folders" : "the silo's folder")}");
        _mayBeStuck = true;
        server.LoseSiloFolder();
        if (losesZooKeeper)
            (server.Log, server.Epoch, server.Record, server.IsLocked, server.IsWiped) = ([], 0, null, false, true);
    }

    // Follows the advice of a silo that does not start.
    private void StartSilo(SwitchedServer server)
    {
        server.HasRunSilo = true;
        if (_rules.ChecksLock(server.Stage) && !server.IsLocked)
            Unlock(server);
        var start = _rules.ChooseStart(server.Stage, server.Data, () => _rules.Counts(true, server.Epoch, server.Voters.Length));
        Trace($"a silo starts on {server.Id}: {start}");
        if (start == SwitchStart.Reject)
        {
            server.LoseSiloFolder();
            StartSilo(server);
            return;
        }
        if (server is { Ensemble.Origin: { } origin, Record: { } record })
        {
            Expect(
                server.LastZxid <= origin.Zxid || _rules.SkipsCheckForLaterWrites(record, origin.Zxid),
                "rejected: a member does not start beside proposals that were never acknowledged");
            Expect(!_rules.HasOutlivedSwitch(record), "false alarm: a folder is reported although no write is lost");
        }
        server.Silo = start;
        if (start != SwitchStart.TakePart || server.Stage >= SwitchStage.Importing)
            return;
        var state = server.Stage == SwitchStage.Waiting
            ? new SwitchState(SwitchStage.Waiting, string.Join(", ", server.Voters))
            : server.Record!;
        server.Member = new SwitchMember(
            new MemberId(server.Id, server.Folder), [.. server.Voters.Select(LineOf)], "",
            _rules.ExtraSessionTime(SyncLimit, StepsPerZooKeeperTick), this, _rules, state);
    }

    // One durable effect at most.
    private void Advance(SwitchedServer server)
    {
        var before = (server.Record, server.IsLocked, server.Data);
        if (server.Member is { } member)
            Decide(server, member);
        else if (server.Silo == SwitchStart.TakePart)
            Import(server);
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
            return;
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
        Trace($"{server.Id} stores {next}");
        member.State = server.Record = next;
        if (next.Stage >= SwitchStage.Importing)
            server.Member = null;
        if (next.Stage == SwitchStage.Used)
            server.Silo = SwitchStart.Join;
    }

    private void Import(SwitchedServer server)
    {
        if (server.Imported is null)
        {
            server.LoseSiloFolder();
            server.Imported = [.. server.Log];
            return;
        }
        Trace($"{server.Id} has imported");
        Expect(_import is null, "two imports: a second import is complete");
        _import = server.Record = server.Record! with { Stage = SwitchStage.Imported };
        server.Silo = SwitchStart.Bootstrap;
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
            : !_rules.ForbidsEmptyEnsemble && empty.Count(static other => other.Silo == SwitchStart.Join) == _servers.Length - 1;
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
        };
        Send(new ProbeResponse(new Header(new MemberId(server.Id, server.Folder), probe.From, 0), probe.Number, report));
    }

    private void AcceptWrite(SiloEnsemble ensemble)
    {
        Expect(2 * ensemble.FindRunningVoters(_servers).Count > _servers.Length, "minority: fewer silos than a majority serve");
        if (ReferenceEquals(_serving, ensemble))
            return;
        Expect(_serving is null, "two services: a second ensemble of silos accepts writes");
        Expect(_zooKeeper.Acknowledged.IsSubsetOf(ensemble.Data), "lost write: the silos lack a write of ZooKeeper");
        long lastPing = _zooKeeper.HasLeader ? _lastMajority + ((SyncLimit + 1) * StepsPerZooKeeperTick) : 0;
        Expect(
            _now + (ensemble.Origin?.ExtraSessionMilliseconds ?? 0) >= lastPing,
            "two holders: a session can expire while its client relies on ZooKeeper's leader");
        _serving = ensemble;
    }
}
