using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Messages;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using static Coordination.Simulation.Tests.Ensembles.Simulating.CopySteps;
using static Coordination.Simulation.Tests.Ensembles.Simulating.RepairRun;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Simulated members whose folders are copied, moved and recovered. Each history has its own checker, which also fails if
/// an intact folder is given up, or if a server stops.</summary>
public sealed partial class CopyTests(ITestOutputHelper output)
{
    private const int Runs = 4;
    private const int MaxMutationSeeds = 300;

    private static readonly string _staging = At("copy1", "copy2", "copy3");
    private static readonly Dictionary<string, Action<RepairRun>> _scenarios = ((Action<RepairRun>[])
    [
        SnapshotsRunBesideOriginal, CopyDialsOriginal, ServerIsAddedToCopies,
        ServerMovesWithoutCommand, ServerMovesWhileAnotherIsDown, AllServersMove, AddressesAreTranslated, ServersHaveWildcards,
        EmptyFolderHasNewAddress, DiskIsRolledBack, FolderMeetsLongerFork, ConnectedFolderMeetsFork, OldMajorityReturns,
        OldMajorityReturnsAfterTwoRecoveries, OldMajorityIgnoresSuccessor, RecoveryIsMistaken, RecoveredCopyCalls,
        RandomFaultsEndInRecovery, CopyWithLaterListCallsOriginal, CopyHasMovedStepByStep, CopyCallsSuspendedOriginal,
        SuspendedServerFindsSuccessor, ReturningServerRejectsMovedOne, MovedServerReachesNoOther, StoredAddressChangesFirst,
        ObserverMoves, SuspendedServerHasOldAddressOfLeader, AddressesRotate, MajoritySwapsAddresses, MinoritySwapsAddresses,
        AddressIsMistyped, FounderHasWildcard, StoredWildcardIsReplaced, OnlyServerHasWildcard,
    ]).ToDictionary(static scenario => scenario.Method.Name);

    public static TheoryData<string> Scenarios => [.. _scenarios.Keys];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Scenario_keeps_the_promises(string scenario)
    {
        for (int seed = 1; seed <= (Seeds.Number("COORDINATION_ENSEMBLE_SEEDS") ?? Runs); seed++)
            Assert.True(Play(scenario, seed, new Mutation()) is var failure && failure is null, $"seed {seed}: {failure}");
    }

    [Theory]
    [InlineData(typeof(DialsTheOriginal), nameof(SnapshotsRunBesideOriginal), "report")]
    [InlineData(typeof(AcceptsAnyAddress), nameof(CopyDialsOriginal), "false alarm")]
    [InlineData(typeof(AcceptsLaterList), nameof(CopyWithLaterListCallsOriginal), "lost row")]
    [InlineData(typeof(AcceptsLaterList), nameof(CopyHasMovedStepByStep), "lost row")]
    [InlineData(typeof(SuspendedAcceptsAnyAddress), nameof(CopyCallsSuspendedOriginal), "identity")]
    [InlineData(typeof(AnyListProvesRemoval), nameof(SuspendedServerFindsSuccessor), "identity")]
    [InlineData(typeof(TrustsNoPeer), nameof(SuspendedServerHasOldAddressOfLeader), "progress")]
    [InlineData(typeof(NeverSwaps), nameof(AddressesRotate), "list")]
    [InlineData(typeof(AlwaysSwaps), nameof(AddressIsMistyped), "list")]
    [InlineData(typeof(ReportsNoMove), nameof(AddressesRotate), "report")]
    [InlineData(typeof(ReportsTranslations), nameof(AddressesAreTranslated), "report")]
    [InlineData(typeof(RejectsUnknownFolders), nameof(EmptyFolderHasNewAddress), "progress")]
    [InlineData(typeof(TrustsNoPeer), nameof(ServerMovesWhileAnotherIsDown), "progress")]
    [InlineData(typeof(LearnsNoAlias), nameof(AddressesAreTranslated), "progress")]
    [InlineData(typeof(IgnoresForks), nameof(ServerIsAddedToCopies), "false alarm")]
    [InlineData(typeof(IgnoresForks), nameof(FolderMeetsLongerFork), "false alarm")]
    [InlineData(typeof(IgnoresForks), nameof(ConnectedFolderMeetsFork), "false alarm")]
    [InlineData(typeof(NeverStopsForFork), nameof(FolderMeetsLongerFork), "false alarm")]
    [InlineData(typeof(StopsForAnyFork), nameof(ServerIsAddedToCopies), "lost row")]
    [InlineData(typeof(ForgetsPredecessors), nameof(OldMajorityIgnoresSuccessor), "lost row")]
    [InlineData(typeof(ServesBesideSuccessor), nameof(OldMajorityReturns), "successor")]
    [InlineData(typeof(SuccessorStopsRunningServers), nameof(RecoveryIsMistaken), "lost row")]
    [InlineData(typeof(WaitsForAnySuccessor), nameof(RecoveredCopyCalls), "lost row")]
    [InlineData(typeof(ChoosesLongestLog), nameof(RandomFaultsEndInRecovery), "sessions")]
    [InlineData(typeof(CountsEveryFolder), nameof(RandomFaultsEndInRecovery), "sessions")]
    [InlineData(typeof(MinorityProvesNoLoss), nameof(RandomFaultsEndInRecovery), "sessions")]
    [InlineData(typeof(AlwaysKeepsSessions), nameof(RandomFaultsEndInRecovery), "sessions")]
    [Trait("Length", "long")]
    public void Broken_rule_is_detected(Type rules, string scenario, string finding) =>
        output.WriteLine(Seeds.Find(finding, MaxMutationSeeds, seed => Play(scenario, seed, Mutation.Of(rules))));

    private static string? Play(string scenario, int seed, Mutation mutation) =>
        RepairRun.Play(_scenarios[scenario], seed, mutation, static world => new DialledNetwork(world));

    private static void SnapshotsRunBesideOriginal(RepairRun run)
    {
        run.Start(3);
        RunCopies(run.Copy(_staging)).Servers[1].Crash(closesConnections: true);
        run.Pass(3_000);
        run.AwaitCatchUp();
        Expect(!run.Servers.Any(static server => server.Reports(Objection.UnnamedAddress)), "report: a copy has called");
    }

    // The copies get a later term than their originals.
    private static RepairRun RunCopies(RepairRun copy)
    {
        copy.Serve();
        foreach (int leader in (int[])[2, 3, 1])
            copy.Transfer(leader);
        return copy;
    }

    private static void CopyDialsOriginal(RepairRun run)
    {
        run.Start(3);
        var original = run.Servers[2];
        original.Crash(closesConnections: true);
        var copy = run.Fork().Place(original.Id, original.Disk.Copy(), At("host1", "host2", "copy3"));
        copy.IsUnchecked = true;
        copy.Start();
        run.Pass(3_000);
        original.Start();
        run.AwaitCatchUp();
        Expect(run.Servers[0].Reports(Objection.UnnamedAddress), "report: the copy is not reported");
        copy.Crash(closesConnections: true);
        run.ExpectEndOf(Objection.UnnamedAddress);
    }

    // The new server has not moved, and its folder is unknown to the original, whose addresses it finds in the stored list.
    private static void ServerIsAddedToCopies(RepairRun run)
    {
        run.Start(3);
        var copy = RunCopies(run.Copy(_staging));
        AddFourth(copy);
        copy.Pass(3_000);
        copy.Servers[1].Crash(closesConnections: true);
        run.Pass(3_000);
        run.AwaitCatchUp();
        Expect(run.Servers[1].Reports(Objection.OtherHistory), "report: the fork is not reported");
        copy.StopAll();
        run.ExpectEndOf(Objection.OtherHistory);
    }

    private static void AddFourth(RepairRun run)
    {
        run.Place(new MemberId(4, 1), new SimulatedDisk(), $"{_staging},4=copy4:2888").Start();
        run.Add("4=copy4:2888");
        run.AwaitHealth();
    }

    private static void CopyWithLaterListCallsOriginal(RepairRun run) => CallOriginalThatIsBehind(run, StoreStagingAddresses);

    private static void CopyHasMovedStepByStep(RepairRun run) => CallOriginalThatIsBehind(run, MoveStepByStep);

    // Server 3 is in the situation of ReturningServerRejectsMovedOne, but its callers lack writes of the original.
    private static void CallOriginalThatIsBehind(RepairRun run, Action<RepairRun> stage)
    {
        var behind = CopyWithoutThird(run, stage);
        behind.Start();
        run.Pass(5_000);
        Expect(behind.Reports(Objection.UnnamedAddress), "report: the copy is not reported");
        run.Serve();
        run.AwaitCatchUp();
    }

    private static void CopyCallsSuspendedOriginal(RepairRun run)
    {
        var suspended = CopyWithoutThird(run, StoreStagingAddresses);
        suspended.IsUnchecked = true;
        suspended.StartWithoutFiles();
        run.Pass(8_000);
        Expect(suspended.Id.Folder == 1, "identity: a copy has made the original give up its files");
        suspended.IsUnchecked = false;
        suspended.ReturnFiles();
        run.Servers[0].Start();
        run.AwaitWrites();
    }

    // The original is stopped afterwards. The copies of the servers 1 and 2 run, and their list has the address of its server 3.
    private static SimulatedServer CopyWithoutThird(RepairRun run, Action<RepairRun> stage)
    {
        run.Start(3);
        run.Servers[2].Crash(closesConnections: true);
        run.AwaitWrites();
        var copy = run.Fork();
        foreach (var server in run.Servers.Take(2))
            copy.Place(server.Id, server.Disk.Copy(), At("host1", "host2", "host3"));
        run.AwaitWrites();
        run.StopAll();
        stage(copy);
        return run.Servers[2];
    }

    private static void StoreStagingAddresses(RepairRun copy)
    {
        foreach (var server in copy.Servers.ToList())
            copy.Move(server, _staging);
        copy.Serve();
        copy.Add("1=copy1:2888");
        copy.Add("2=copy2:2888");
        copy.AwaitWrites();
    }

    // It begins with unchanged options in a network of its own. So its log is exactly that of an ensemble whose servers have moved.
    private static void MoveStepByStep(RepairRun copy)
    {
        copy.Serve();
        copy.Add("2=copy2:2888");
        copy.Move(copy.Servers[1], At("host1", "copy2", "host3")).Start();
        copy.AwaitWrites();
        copy.Add("1=copy1:2888");
        copy.AwaitCatchUp();
        copy.Move(copy.Servers[0], At("copy1", "copy2", "host3")).Start();
        copy.AwaitWrites();
    }

    private static void DiskIsRolledBack(RepairRun run)
    {
        var server = run.Start(3)[1];
        var snapshot = server.Disk.Copy();
        run.Transfer(server.Id.Server);
        server.Crash(closesConnections: true);
        server.Restore(snapshot);
        server.Start();
        run.Until(() => server.Id.Folder == 2, "the old copy is not detected");
        run.AwaitHealth();
    }

    private static void FolderMeetsLongerFork(RepairRun run) => MeetFork(run, ownWrites: 5);

    private static void ConnectedFolderMeetsFork(RepairRun run) => MeetFork(run, ownWrites: 5, isConnected: true);

    // A folder of the original starts in place of its copy. Only the side with the longer log can compare the rows.
    private static void MeetFork(RepairRun run, int ownWrites, bool isConnected = false)
    {
        run.Start(3);
        var copy = run.Copy(_staging);
        long forked = run.Leader.Member!.Log.Tail.Position;
        run.Until(() => run.Servers[2].Disk.State.Commit > forked + ownWrites, "no commit is stored", maxWait: 60_000);
        run.StopAll();
        RunCopies(copy).Servers[2].Crash(closesConnections: true);
        copy.AwaitWrites(count: 30);
        var intact = run.Move(run.Servers[2], _staging);
        var tail = intact.Disk.Tail;
        intact.IsUnchecked = true;
        intact.Start();
        foreach (var other in copy.Servers.Take(isConnected ? 2 : 0))
            ((DialledNetwork)run.Network).Join(intact, other);
        run.Pass(5_000);
        copy.TrimAll();
        run.Pass(3_000);
        Expect(intact.Disk.Tail == tail, "history: the intact log has changed");
        Expect(intact.Member!.Conflict?.Contains("lacks writes") == true, "report: the server has not stopped");
        copy.AwaitWrites();

        const string advice = "empty it, and run 'coordination ensemble replace 3'";
        Expect(intact.Member.Conflict!.EndsWith(advice, StringComparison.Ordinal), "report: the server gives other advice");
        intact.Crash(closesConnections: true);
        copy.Place(new MemberId(3, 2), new SimulatedDisk(), _staging).Start();
        copy.Execute(new Command(CommandKind.Replace) { ServerId = 3, Folder = 1 });
        copy.AwaitHealth();
    }

    private static RepairRun LoseMajority(RepairRun run, string options)
    {
        run.StopAll();
        var successor = run.Recover(run.Servers[0], options);
        successor.Serve();
        return successor;
    }

    private static void OldMajorityReturns(RepairRun run)
    {
        run.Start(3);
        var successor = LoseMajority(run, At("host1", "new2", "new3"));
        ExpectWaiting([.. run.Servers.Skip(1)], successor);
        foreach (var server in run.Servers.Skip(1))
        {
            server.Crash(closesConnections: true);
            server.IsUnchecked = false;
            server.Repair = server.Repair with { IgnoresSuccessor = true };
            server.Start();
        }
        run.AwaitWrites();
        successor.AwaitCatchUp();
    }

    private static void OldMajorityReturnsAfterTwoRecoveries(RepairRun run)
    {
        run.Start(3);
        var first = LoseMajority(run, At("new1", "new2", "new3"));
        // The old address has another id now.
        ExpectWaiting([.. run.Servers.Skip(1)], LoseMajority(first, At("new1", "host1")));
    }

    private static void ExpectWaiting(List<SimulatedServer> old, RepairRun successor)
    {
        foreach (var server in old)
        {
            server.IsUnchecked = true;
            server.Start();
        }
        successor.Pass(3_000);
        Expect(
            old.Count == 0 || successor.Servers.Any(static server => server.Reports(Objection.Predecessor)),
            "report: the old servers are not reported");
        successor.StopAll();
        successor.Pass(3_000);
        Expect(old.TrueForAll(static server => server.Member!.Conflict is not null), "successor: an old server serves");
        successor.Serve();
    }

    private static void SuspendedServerFindsSuccessor(RepairRun run)
    {
        run.Start(3);
        var successor = LoseMajority(run, At("host1", "new2", "new3"));
        run.Servers[1].StartWithoutFiles();
        run.Pass(8_000);
        Expect(run.Servers[1].Id.Folder == 1, "identity: a successor has made an old server give up its files");
        successor.AwaitWrites();
    }

    private static void OldMajorityIgnoresSuccessor(RepairRun run)
    {
        run.Start(3);
        var successor = LoseMajority(run, At("host1"));
        foreach (var server in run.Servers.Skip(1))
        {
            server.Repair = server.Repair with { IgnoresSuccessor = true };
            server.Start();
        }
        run.Pass(5_000);
        successor.AwaitWrites();
        Expect(successor.Servers[0].Reports(Objection.Predecessor), "report: the old servers are not reported");
        run.Servers[1].LoseDisk();
        run.Servers[2].LoseDisk();
        successor.ExpectEndOf(Objection.Predecessor);
    }

    // No server founds an ensemble while a member calls it.
    private static RepairRun RecoverInIsolation(RepairRun run, string options)
    {
        run.Start(3);
        run.Pass(1_000);
        run.Servers[0].Crash(closesConnections: true);
        run.Isolate(run.Servers[0]);
        var successor = run.Recover(run.Servers[0], options);
        successor.Serve();
        run.Network.Heal();
        return successor;
    }

    private static void RecoveryIsMistaken(RepairRun run)
    {
        var successor = RecoverInIsolation(run, At("host1"));
        run.Until(() => run.Servers[1].Reports(Objection.Successor), "the successor is not reported");
        run.AwaitWrites();
        successor.AwaitWrites();
        successor.StopAll();
        run.ExpectEndOf(Objection.Successor);
    }

    private static void RecoveredCopyCalls(RepairRun run)
    {
        RecoverInIsolation(run, "1=copy1:2888,2=host2:2888:observer");
        run.StopAll();
        run.Servers[1].Start();
        run.Until(() => run.Servers[1].Reports(Objection.Successor), "the successor is not reported");
        run.Serve();
    }

    private static void RandomFaultsEndInRecovery(RepairRun run)
    {
        run.Start(3);
        run.Copy(_staging).StartAll();
        var faults = new Faults(run.World, run.Network, founders: 3);
        run.World.HasFaults = true;
        faults.Start();
        for (int i = 0; i < 400; i++)
        {
            run.Pass(20);
            CheckRecovery(run, [.. Enumerable.Range(0, 1 + (i % 3)).Select(_ => run.World.Any(run.Servers))]);
        }
        faults.Stop();
        run.Pass(8_000);
        run.StopAll();
        var members = run.Servers.Where(static server => server.Disk.State.Ensemble is not null).ToList();
        var source = run.World.Any(members);
        var successor = run.Recover(source, At("new1", "new2", "new3").Replace($"new{source.Id.Server}", source.PublicHost));
        successor.Serve();
        ExpectWaiting(members.FindAll(server => server != source), successor);
    }

    // As if the power failed now, and the operator gave these folders to 'recover'.
    private static void CheckRecovery(RepairRun run, List<SimulatedServer> given)
    {
        var (rules, checker) = (run.World.Mutation.Recovery, run.World.Checker);
        var logs = given.ConvertAll(ReadLog);
        var chosen = rules.Choose(logs);
        var disk = given[logs.IndexOf(chosen)].Disk;
        var last = checker.Ledger.Rows[(int)checker.Acknowledged - 1];
        bool hasAll = disk.State.Commit >= last.Position || disk.FindTail(last.Position)?.Checksum == last.Checksum;
        Expect(
            hasAll || !rules.KeepsSessions(rules.ProvesNoLoss(chosen, logs), isRequested: false),
            $"sessions: they survive, although {chosen.Member} lacks the acknowledged row {last.Position}");
    }
}
