using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Servers;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using Coordination.Storage;
using static Coordination.Simulation.Tests.Ensembles.Simulating.CopySteps;
using static Coordination.Simulation.Tests.Ensembles.Simulating.RepairRun;

namespace Coordination.Simulation.Tests.Ensembles;

// The scenarios in which servers get other addresses, and no copy exists.
public sealed partial class CopyTests
{
    private static void ServerMovesWithoutCommand(RepairRun run)
    {
        run.Start(3);
        var moved = run.Move(run.Servers[1], At("host1", "new2", "host3"));
        moved.Start();
        run.AwaitObstacle(moved, "at another address");
        run.AwaitWrites();
        run.Follow(run.AwaitObstacle(moved, "ensemble add"));
        run.AwaitCatchUp();
        run.Pass(1_000);
        Expect(run.Servers.All(static server => !server.Member!.Screen.Strangers.Recent.Any()), "report: a member is reported");
    }

    private static void MoveWhileThirdIsDown(RepairRun run)
    {
        run.Start(3);
        run.Servers[2].Crash(closesConnections: true);
        run.AwaitWrites();
        run.Add("2=new2:2888");
        run.Move(run.Servers[1], At("host1", "new2", "host3")).Start();
        run.AwaitWrites();
    }

    private static void ServerMovesWhileAnotherIsDown(RepairRun run)
    {
        MoveWhileThirdIsDown(run);
        run.Transfer(2);
        run.TrimAll();
        run.Servers[2].Start();
        run.AwaitCatchUp();
    }

    private static void AllServersMove(RepairRun run)
    {
        foreach (var server in run.Start(3))
            run.Move(server, _staging);
        run.Serve();
        AddFourth(run);
        run.AwaitCatchUp();
    }

    private static void AddressesAreTranslated(RepairRun run) => RestartWithOwnHosts(run, static id => $"private{id}");

    private static void ServersHaveWildcards(RepairRun run) => RestartWithOwnHosts(run, static _ => "0.0.0.0");

    private static void FounderHasWildcard(RepairRun run)
    {
        foreach (int id in (int[])[1, 2, 3])
        {
            var list = ServerList.Parse(At("host1", "host2", "host3").Replace($"host{id}", "0.0.0.0"));
            run.World.Servers.Add(new SimulatedServer(list[id - 1], list, run.World, run.Network) { PublicHost = $"host{id}" });
        }
        run.StartAll();
        run.Until(() => run.Servers[0].Member?.Log.LatestState is not null, "the ensemble is not founded");
        Expect(HasRealHosts(run.Servers[0]), "list: the founder has stored 0.0.0.0");
        run.AwaitWrites();
    }

    private static void StoredWildcardIsReplaced(RepairRun run)
    {
        ServersHaveWildcards(run);
        foreach (int id in (int[])[1, 2, 3])
        {
            run.Add($"{id}=0.0.0.0:2888");
            run.AwaitCatchUp();
            run.Until(() => run.Servers.All(HasRealHosts), $"server {id} keeps the host 0.0.0.0");
        }
        run.AwaitWrites();
    }

    private static void OnlyServerHasWildcard(RepairRun run)
    {
        var list = ServerList.Parse("1=0.0.0.0:2888");
        var only = new SimulatedServer(list[0], list, run.World, run.Network) { PublicHost = "host1" };
        run.World.Servers.Add(only);
        run.StartAll();
        run.Until(() => only.Member?.Log.LatestState is not null, "the ensemble is not founded");
        Expect(HasAssumedHost(), "list: the only server has stored 0.0.0.0");
        run.AwaitWrites();
        // As an earlier version has stored it.
        run.Add("1=0.0.0.0:2888");
        run.Until(HasAssumedHost, "the only server keeps the host 0.0.0.0");

        run.Place(new MemberId(2, 1), new SimulatedDisk(), At("host1", "host2")).Start();
        run.Add("2=host2:2888");

        run.Until(() => run.Servers.All(HasRealHosts), "the assumed host stays although another server has an address");
        run.AwaitWrites();

        bool HasAssumedHost() => only.Member!.Log.LatestState!.Servers is [{ Host: "container1" }];
    }

    private static bool HasRealHosts(SimulatedServer server) =>
        server.Member?.Log.LatestState?.Servers.All(static each => each.Host == $"host{each.Id}") == true;

    private static void RestartWithOwnHosts(RepairRun run, Func<int, string> hostOf)
    {
        foreach (var server in run.Start(3))
        {
            string options = At("host1", "host2", "host3").Replace(server.PublicHost, hostOf(server.Id.Server));
            run.Move(server, options).PublicHost = server.PublicHost;
        }
        run.Serve();
        run.AwaitCatchUp();
        Expect(run.Servers.All(static server => server.FindMoved().Count == 0), "report: a server that has not moved is reported");
    }

    private static void EmptyFolderHasNewAddress(RepairRun run)
    {
        run.Start(3);
        var empty = run.Place(new MemberId(2, 2), new SimulatedDisk(), At("host1", "new2", "host3"));
        empty.Start();
        run.Until(() => empty.Member!.Obstacle?.Contains("ensemble replace 2") == true, "the server does not find its ensemble");
    }

    private static void ReturningServerRejectsMovedOne(RepairRun run)
    {
        MoveWhileThirdIsDown(run);
        run.Servers[0].Crash(closesConnections: true);
        run.Servers[2].Start();
        // Both sides give the advice.
        run.Follow(run.AwaitObstacle(run.Servers[run.World.Any([1, 2])], "has moved"));
        run.AwaitWrites();
        run.Serve();
        ExpectStored(run);
    }

    private static void MovedServerReachesNoOther(RepairRun run)
    {
        run.Start(3);
        run.Servers[0].Crash(closesConnections: true);
        var moved = run.Move(run.Servers[1], "2=new2:2888");
        moved.Start();
        run.Follow(run.AwaitObstacle(moved, "but the stored list has host2:2888"));
        run.AwaitWrites();
        run.Follow(moved.FindMoved().Single().Remedy);
        run.Serve();
        ExpectStored(run);
    }

    private static void StoredAddressChangesFirst(RepairRun run)
    {
        run.Start(3);
        run.Add("2=new2:2888");
        run.AwaitCatchUp();
        string advice = "Otherwise restart it with 2=new2:2888 in its --ensemble";
        Expect(
            run.Servers.All(server => server.FindMoved() is [var moved] && moved.Remedy.EndsWith(advice)),
            "report: the outdated address is not reported");
        run.Move(run.Servers[1], At("host1", "new2", "host3")).Start();
        ExpectStored(run);
    }

    private static void ObserverMoves(RepairRun run)
    {
        run.Start(3);
        run.Add("3=host3:2888:observer");
        run.AwaitCatchUp();
        var moved = run.Move(run.Servers[2], $"{At("host1", "host2", "new3")}:observer");
        moved.Start();
        run.Follow(run.AwaitObstacle(moved, "ensemble add"));
        ExpectStored(run);
        Expect(run.World.Checker.State!.Find(3)!.Role == SiloRole.Observer, "list: the advice has changed the role");
    }

    // Only server 1 can tell it the address of the leader, which must receive its report.
    private static void SuspendedServerHasOldAddressOfLeader(RepairRun run)
    {
        MoveWhileThirdIsDown(run);
        run.Transfer(2);
        run.Servers[2].StartWithoutFiles();
        run.AwaitHealth();
    }

    private static void AddressesRotate(RepairRun run)
    {
        foreach (var server in run.Start(3))
            run.Move(server, At("host2", "host3", "host1"));
        run.Serve();
        run.AwaitCatchUp();
        Expect(run.Servers.All(static server => server.FindMoved().Count == 3), "report: the moves are not reported");
        MovedServer[] moves = [.. run.Leader.FindMoved()];
        run.World.Random.Shuffle(moves);
        foreach (var moved in moves)
            run.Follow(moved.Remedy);
        ExpectStored(run);
    }

    private static void MajoritySwapsAddresses(RepairRun run)
    {
        SwapFirstTwo(run, At("host2", "host1", "host3"));
        run.Add("1=host2:2888");
        run.Follow(run.AwaitObstacle(run.Servers[2], "restart server 3"));
        ExpectStored(run);
    }

    private static void MinoritySwapsAddresses(RepairRun run)
    {
        SwapFirstTwo(run, At("host2", "host1", "host3", "host4", "host5"));
        run.Pass(2_000);
        run.Follow(run.Leader.Member!.Screen.Strangers.Recent.First().Remedy);
        ExpectStored(run);
    }

    private static void SwapFirstTwo(RepairRun run, string options)
    {
        run.Start(options.Split(',').Length);
        run.Move(run.Servers[0], options);
        run.Move(run.Servers[1], options);
        run.StartAll();
        run.Pass(3_000);
        run.AwaitWrites();
    }

    private static void AddressIsMistyped(RepairRun run)
    {
        run.Start(3);
        run.Add("1=host2:2888");
        ExpectStored(run);
    }

    private static void ExpectStored(RepairRun run)
    {
        run.Pass(3_000);
        var stored = run.World.Checker.State!.Servers.Select(static server => server.Host).ToList();
        Expect(stored.SequenceEqual(run.Servers.Select(static server => server.Address.Host)), $"list: it has {At([.. stored])}");
        run.AwaitCatchUp();
        Expect(run.Servers.All(static server => server.FindMoved().Count == 0), "report: a stored address is reported");
    }
}
