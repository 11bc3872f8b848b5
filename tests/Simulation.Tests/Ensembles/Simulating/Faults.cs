using Coordination.Ensemble.Messages;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles.Simulating;

/// <summary>Causes random faults and changes of the servers until they are stopped.</summary>
internal sealed class Faults(World world, Network network, int founders)
{
    private const int MaxPause = 500;
    // With more, all folders could be empty, and found a new ensemble.
    private const int MaxLostDisks = 2;

    private int _lostDisks;
    private bool _haveAllJoined;

    public void Start() => world.Clock.After(world.Random.Next(MaxPause), () =>
    {
        var server = world.Any(world.Servers);
        if (world.HasFaults)
            Cause(server, duration: world.Random.Next(2_500));
        ReplaceLostFolders(world.Any(world.Servers));
        Start();
    });

    /// <summary>Ends all faults.</summary>
    public void Stop()
    {
        world.HasFaults = false;
        world.Trace("the faults end");
        network.Heal();
        foreach (var server in world.Servers)
        {
            server.Resume();
            server.Start();
        }
    }

    private void Cause(SimulatedServer server, int duration)
    {
        int id = server.Id.Server;
        _haveAllJoined |= world.Servers.Take(founders).All(static founder => founder.Disk.State.Ensemble is not null);
        switch (world.Random.Next(world.HasWriters ? 20 : 17))
        {
            case 1 when _haveAllJoined && duration % 3 == 0:
                server.FailReads(duration);
                break;
            case 1 when _haveAllJoined && duration % 6 == 1:
                server.StartWithoutFiles();
                world.Clock.After(duration, server.ReturnFiles);
                break;
            case 0 or 1:
                Restart(server, duration, isKill: world.Chance(0.7));
                break;
            case 2:
                foreach (var each in world.Servers)
                    Restart(each, world.Random.Next(300), isKill: false);
                break;
            case 3 when world.Chance(0.5):
                network.Narrow.Limit(id, bytesPerSecond: world.Any([5_000, 100_000]), duration);
                break;
            case 3:
                network.Cut(id, world.Any(world.Servers).Id.Server, duration);
                break;
            case 4 or 5:
                foreach (var other in world.Servers)
                {
                    network.Cut(id, other.Id.Server, duration);
                    network.Cut(other.Id.Server, id, duration);
                }
                break;
            case 6:
                server.Pause(duration);
                break;
            case 7:
                server.StallDisk(duration);
                // Loses what the server has written meanwhile.
                if (world.Chance(0.7))
                    world.Clock.After(
                        world.Random.Next(duration + 1), () => Restart(server, world.Random.Next(100), isKill: false));
                break;
            case 8:
                server.FillDisk(duration);
                break;
            case 9 when _haveAllJoined && _lostDisks < Math.Min(MaxLostDisks, founders - 1) && CanSpare(server):
                _lostDisks++;
                server.Repair = server.Repair with { AutoReplace = world.Chance(0.3) };
                if (world.Chance(0.5))
                    server.LoseDisk();
                else
                    server.GiveUp();
                world.Clock.After(duration, server.Start);
                break;
            case 10:
                foreach (var each in world.Servers)
                    each.Trim(kept: world.Random.Next(5));
                break;
            case 11:
                network.Disconnect(server);
                break;
            case 12:
                Execute(server, new Command(CommandKind.Transfer) { ServerId = world.Any(world.Servers).Id.Server });
                break;
            case 13:
                Execute(server, new Command(CommandKind.Remove) { ServerId = world.Any(world.Servers).Id.Server });
                break;
            case 14 or 15:
                var role = world.Chance(0.2) ? SiloRole.Observer : SiloRole.Participant;
                Execute(server, new Command(CommandKind.Add) { Server = world.Any(world.Servers).Address with { Role = role } });
                break;
            case 16 when _haveAllJoined && founders > 1 && world.Servers.TrueForAll(static each => each.Damage == Damage.None):
                server.Spoil(world.Chance(0.5) ? Damage.Log : Damage.Checkpoint);
                break;
            default:
                server.After(0, _ => server.RestartSilo(world.Chance(0.5) ? duration : 0));
                break;
        }
    }

    // A change of the servers that is in progress can still cost the majority.
    private bool CanSpare(SimulatedServer server) => world.Checker.State!.Membership is var members
        && members.Voters.Count(voter => voter != server.Id && world.Servers[voter.Server - 1].Id == voter) >= members.Quorum;

    private void ReplaceLostFolders(SimulatedServer caller)
    {
        foreach (var listed in world.Checker.State?.Servers ?? [])
        {
            var server = world.Servers[listed.Id - 1];
            bool isAutomatic = server.Repair.AutoReplace || server.Repair.FormerFolders.Contains(listed.Folder);
            if (listed.Folder != 0 && listed.Member != server.Id && !isAutomatic)
                Execute(caller, new Command(CommandKind.Replace) { ServerId = listed.Id, Folder = listed.Folder });
        }
    }

    private static void Execute(SimulatedServer server, Command command) => server.After(0, member =>
    {
        var call = member.ExecuteAsync(command);
        server.When(call, () => _ = call.Exception);
    });

    private void Restart(SimulatedServer server, int duration, bool isKill)
    {
        if (server.Member is null || !world.HasFaults)
            return;
        server.Crash(closesConnections: isKill);
        world.Clock.After(duration, server.Start);
    }
}
