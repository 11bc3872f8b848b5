using Coordination.Ensemble.Switching;

namespace Coordination.Simulation.Tests.Switching;

// What the operator, a watchdog and the disks do to the servers.
internal sealed partial class SwitchRun
{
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
            case 7 or 10 when _losesData && server is { Record: null, Data: SiloData.None }:
                Stop(server);
                var other = _servers[_random.Next(_servers.Length)];
                if (other == server || _random.Next(3) == 0)
                    LoseLogs(server);
                else
                    MountCopy(server, other);
                break;
            case 11 when server.Record is null:
                StartSiloWithoutServers(server);
                break;
            case 11:
                ImportByHand();
                break;
        }
    }

    // Replaces a bare majority. The last of those silos starts beside its ZooKeeper, which keeps its majority and its epoch.
    private void Surge()
    {
        SwitchedServer[] replaced = [.. _servers.OrderBy(_ => _random.Next()).Take((_servers.Length / 2) + 1)];
        Array.ForEach(replaced[..^1], Stop);
        _zooKeeper.Elect(withAll: true);
        (_hasShared, _mayBeStuck) = (true, true);
        Array.ForEach(replaced, StartSilo);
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

    // A watchdog does this at any moment. ZooKeeper reads the lock only at its start, and then runs until it is stopped.
    private void StartZooKeeperBesideSilo(SwitchedServer server)
    {
        if (server is not { Silo: not null, RunsZooKeeper: false } || (_rules.HoldsPorts && !_sharesVolumes))
            return;
        StartZooKeeper(server);
        _hasShared |= server.RunsZooKeeper && _sharesVolumes;
        _mayBeStuck |= _hasShared;
    }

    // A cleanup job has deleted the logs, and only the first snapshot is left.
    private void LoseLogs(SwitchedServer server)
    {
        Trace($"{server.Id} loses its logs");
        _mayBeStuck = true;
        (server.Log, server.HasLogs, server.IsWiped) = ([], false, true);
    }

    // That must not keep the silo from an ensemble that has all writes, so the run may not get stuck.
    private void LoseEarlierLog(SwitchedServer server)
    {
        Trace($"{server.Id} loses an earlier log");
        server.HasGap = true;
    }

    private void MountCopy(SwitchedServer server, SwitchedServer other)
    {
        Trace($"{server.Id} gets a copy of the folder of {other.Id}");
        _mayBeStuck = true;
        (server.Log, server.Epoch, server.HasLogs) = ([.. other.Log], other.Epoch, other.HasLogs);
        (server.StoredId, server.IsWiped) = (other.Id, true);
    }

    // All pods share the template, whose confirmation may be left from a former single server.
    private void StartSiloWithoutServers(SwitchedServer server) => Expect(
        !_rules.MayServeAlone(server.Id, listedId: null, confirmedId: _random.Next(2) == 0 ? -1 : _servers.Length + 1),
        "minority: a silo without a list of servers serves alone");

    private void ImportByHand()
    {
        var named = _servers.OrderBy(_ => _random.Next()).Take((_servers.Length / 2) + 1);
        bool haveAllLocked = !_losesData && _servers.All(static each => each.Ensemble is null || each.Record is not null);
        Expect(
            _serving is null || !haveAllLocked || !named.All(each => _rules.MayImportByHand(each.Stage)),
            "outdated: an import by hand discards the writes since the switch without a confirmation");
    }
}
