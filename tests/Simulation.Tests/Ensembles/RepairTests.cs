using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using static Coordination.Simulation.Tests.Ensembles.Simulating.RepairRun;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Simulated members whose folders are lost, damaged or outdated. Each scenario must fail without its rule.</summary>
public sealed class RepairTests(ITestOutputHelper output)
{
    private const int Runs = 4;
    private const int MaxMutationSeeds = 60;

    private static readonly Dictionary<string, Action<RepairRun>> _scenarios = ((Action<RepairRun>[])
    [
        FounderLosesItsVolume, FounderWithOptionIsCutOff, FounderIsCalledLater, LeftoverCalls, AllLogsAreDestroyed,
        LeaderHasDamagedLog, LeaderHasDamagedCheckpoint, NeededVoterHasDamagedCheckpoint, TwoLogsAreDamaged,
        NeededVoterHasDamagedLog, TwoOfFiveLogsAreDestroyed, VolumeIsLost, SecondProcessHasTheId, OldCopyStartsAfterElection,
        AllStartWithOldCopy, OldCopyHasElectedALeader, DiskHangsBesideDamagedLog, OneFolderIsBrieflyUnreadable,
        OneFolderStaysUnreadable, MajorityIsBrieflyUnreadable, MajorityIsLongUnreadable, AllStartWithoutFiles,
        MajorityStartsWithoutFiles, NeededVoterStartsWithoutFiles, FilesNeverReturn, OutdatedFilesReturn, TermHasTwoLeaders,
    ]).ToDictionary(static scenario => scenario.Method.Name);

    public static TheoryData<string> Scenarios => [.. _scenarios.Keys];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Scenario_keeps_the_promises(string scenario)
    {
        for (int seed = 1; seed <= (Seeds.Number("COORDINATION_ENSEMBLE_SEEDS") ?? Runs); seed++)
            Assert.True(Play(scenario, seed, new RepairRules()) is var failure && failure is null, $"seed {seed}: {failure}");
    }

    [Theory]
    [InlineData(typeof(FoundsAtOnce), nameof(FounderLosesItsVolume), "lost row")]
    [InlineData(typeof(IgnoresNoFounding), nameof(FounderWithOptionIsCutOff), "lost row")]
    [InlineData(typeof(NeverYields), nameof(FounderIsCalledLater), "progress")]
    [InlineData(typeof(AlwaysYields), nameof(LeftoverCalls), "yield")]
    [InlineData(typeof(RepairedFolderIsEmpty), nameof(AllLogsAreDestroyed), "lost row")]
    [InlineData(typeof(DamagedLeaderStays), nameof(LeaderHasDamagedLog), "progress")]
    [InlineData(typeof(GivesUpAtOnce), nameof(TwoLogsAreDamaged), "progress")]
    [InlineData(typeof(ReadErrorIsDamage), nameof(MajorityIsBrieflyUnreadable), "progress")]
    [InlineData(typeof(GivesUpWithoutMajority), nameof(MajorityIsLongUnreadable), "progress")]
    [InlineData(typeof(EveryReadErrorLasts), nameof(OneFolderIsBrieflyUnreadable), "identity")]
    [InlineData(typeof(NoReadErrorLasts), nameof(OneFolderStaysUnreadable), "progress")]
    [InlineData(typeof(GivesUpUnusableLogAtOnce), nameof(AllStartWithoutFiles), "identity")]
    [InlineData(typeof(HidesUnusableLog), nameof(FilesNeverReturn), "progress")]
    [InlineData(typeof(ReplacesWithoutMajority), nameof(NeededVoterHasDamagedLog), "progress")]
    [InlineData(typeof(CountsHangingDisk), nameof(DiskHangsBesideDamagedLog), "progress")]
    [InlineData(typeof(ReplacesSeveralAtOnce), nameof(TwoOfFiveLogsAreDestroyed), "voters")]
    [InlineData(typeof(ReplacesRespondingFolder), nameof(SecondProcessHasTheId), "voters")]
    [InlineData(typeof(IgnoresWitnesses), nameof(OldCopyStartsAfterElection), "progress")]
    [InlineData(typeof(VotesByOwnLog), nameof(AllStartWithOldCopy), "lost row")]
    [InlineData(typeof(VotesBeforeReports), nameof(AllStartWithOldCopy), "lost row")]
    [InlineData(typeof(FollowsOtherHistory), nameof(OldCopyHasElectedALeader), "invariant")]
    [Trait("Length", "long")]
    public void Broken_rule_is_detected(Type rules, string scenario, string finding) => output.WriteLine(
        Seeds.Find(finding, MaxMutationSeeds, seed => Play(scenario, seed, (RepairRules)Activator.CreateInstance(rules)!)));

    [Fact]
    public void Trees_are_compared_after_the_same_row()
    {
        var (own, other) = (new TreeDigests(), new TreeDigests());
        for (long position = 1; position <= 200; position++)
        {
            own.Record(position, (ulong)position);
            if (position <= 150)
                other.Record(position, (ulong)position + (position >= 100 ? 1u : 0));
            if (position == 99)
                Assert.Empty(Compare());
        }
        Assert.Equal([2], Compare());
        other.Record(199, 199);
        Assert.Equal([2], Compare());
        other.Record(200, 200);
        Assert.Empty(Compare());

        IReadOnlyList<int> Compare()
        {
            own.Compare(2, other.Recent());
            return own.Differing;
        }
    }

    private static string? Play(string scenario, int seed, RepairRules rules) =>
        RepairRun.Play(_scenarios[scenario], seed, new Mutation { Repair = rules }, static world => new Network(world));

    // The options of the first server name only itself.
    private static SimulatedServer LoseFounder(RepairRun run)
    {
        run.Start(3, founders: 1);
        run.Servers[0].LoseDisk();
        return run.Servers[0];
    }

    private static void FounderLosesItsVolume(RepairRun run)
    {
        var founder = LoseFounder(run);
        founder.Start();
        run.Pass(5_000);
        // It remembers the call when the others are gone.
        run.Isolate(founder);
        run.Pass(5_000);
        run.Network.Heal();
        run.Execute(new Command(CommandKind.Replace) { ServerId = 1, Folder = 1 });
        run.AwaitHealth();
    }

    private static void FounderWithOptionIsCutOff(RepairRun run)
    {
        var founder = LoseFounder(run);
        founder.Repair = founder.Repair with { NoFounding = true, AutoReplace = true };
        run.Isolate(founder);
        founder.Start();
        run.Pass(6_000);
        run.Network.Heal();
        run.AwaitHealth();
    }

    private static SimulatedServer FoundSecondEnsemble(RepairRun run)
    {
        var founder = LoseFounder(run);
        founder.IsUnchecked = true;
        run.Isolate(founder);
        founder.Start();
        run.Until(() => founder.Member!.Node.Role == NodeRole.Leader, "the founder does not lead");
        return founder;
    }

    private static void FounderIsCalledLater(RepairRun run)
    {
        var founder = FoundSecondEnsemble(run);
        run.Network.Heal();
        run.Until(() => founder.Member!.IsRemoved, "the second ensemble continues to serve");
        run.AwaitWrites();
        run.ReplaceAsAdvised(founder, founder.Member!.Conflict!);
    }

    // As if an undetected copy had voted twice. Simulated servers have no gate, so this member gets one for the message.
    private static void TermHasTwoLeaders(RepairRun run)
    {
        var servers = run.Start(3);
        var member = servers[1].Member!;
        var gate = new MemberGate(new MemberClock(TimeSpan.FromSeconds(1), new ManualTimeProvider()));
        gate.Open(member, static () => { });
        gate.Deliver([new HeartbeatRequest(new Header(servers[2].Id, member.Id, member.Node.Term), Commit: 0, Read: 0)]);
        Expect(gate.Stopped.IsCompleted, "report: the member follows two leaders");
        run.ReplaceAsAdvised(servers[1], gate.Stopped.Result.Message);
    }

    // As after 'recover', which continues with a much later epoch.
    private static void LeftoverCalls(RepairRun run)
    {
        var founder = FoundSecondEnsemble(run);
        run.Servers[2].Crash(closesConnections: true);
        for (int restarts = 0; restarts < 10; restarts++)
        {
            founder.Crash(closesConnections: true);
            founder.Start();
            run.Until(() => founder.Member!.Node.Role == NodeRole.Leader, "the founder does not lead");
        }
        run.Network.Heal();
        run.Pass(3_000);
        Expect(!founder.Member!.IsRemoved, "yield: a leftover without a leader stops a later ensemble");
    }

    private static void AllLogsAreDestroyed(RepairRun run)
    {
        foreach (var server in run.Start(3))
            server.GiveUp();
        foreach (var server in run.Servers)
            server.Start();
        run.Pass(5_000);
    }

    private static void LeaderHasDamagedLog(RepairRun run)
    {
        var leader = run.Start(3)[0];
        leader.Spoil(Damage.Log);
        run.AwaitHealth();
        Expect(leader.Id.Folder == 2, "identity: the damaged folder has kept its id");
    }

    private static void LeaderHasDamagedCheckpoint(RepairRun run)
    {
        var leader = run.Start(3)[0];
        leader.Spoil(Damage.Checkpoint);
        run.AwaitHealth();
        Expect(run.Leader != leader && run.MinVoters == 3, "voters: the member has not handed over, or has lost its vote");
    }

    private static void NeededVoterHasDamagedCheckpoint(RepairRun run)
    {
        var servers = run.Start(3);
        servers[2].Crash(closesConnections: true);
        servers[1].Spoil(Damage.Checkpoint);
        run.Until(() => servers[1].Damage == Damage.None, "the checkpoint is not repaired");
        run.AwaitWrites();
    }

    private static void TwoLogsAreDamaged(RepairRun run)
    {
        foreach (var server in run.Start(3)[..2])
            server.Spoil(Damage.Log);
        run.AwaitHealth();
    }

    private static void NeededVoterHasDamagedLog(RepairRun run)
    {
        var servers = run.Start(3);
        servers[2].Crash(closesConnections: true);
        run.Pass(100);
        servers[1].Spoil(Damage.Log);
        run.Pass(4_000);
        run.AwaitWrites();
        servers[2].Start();
        run.AwaitHealth();
    }

    private static void DiskHangsBesideDamagedLog(RepairRun run)
    {
        var servers = run.Start(3);
        run.Pass(1_000);
        servers[2].StallDisk(60_000);
        servers[1].Spoil(Damage.Log);
        run.Pass(2_000);
        run.AwaitWrites();
    }

    private static void OneFolderIsBrieflyUnreadable(RepairRun run) => FailReads(run, servers: 1, duration: 10_000);

    private static void MajorityIsBrieflyUnreadable(RepairRun run) => FailReads(run, servers: 2, duration: 10_000);

    private static void MajorityIsLongUnreadable(RepairRun run) => FailReads(run, servers: 2, duration: 45_000);

    private static void FailReads(RepairRun run, int servers, long duration)
    {
        foreach (var server in run.Start(3)[..servers])
            server.FailReads(duration);
        run.Pass(duration);
        run.AwaitHealth();
        Expect(run.Servers.All(static server => server.Id.Folder == 1), "identity: an intact folder has lost its id");
    }

    private static void OneFolderStaysUnreadable(RepairRun run)
    {
        var leader = run.Start(3)[0];
        leader.FailReads(int.MaxValue);
        run.AwaitWrites();
        run.Pass(28_000);
        run.AwaitHealth();
        Expect(leader.Id.Folder == 2, "identity: the unreadable folder has kept its id");
    }

    private static void AllStartWithoutFiles(RepairRun run) => ForgetFiles(run, run.Start(3));

    private static void MajorityStartsWithoutFiles(RepairRun run) => ForgetFiles(run, run.Start(3)[1..]);

    private static void NeededVoterStartsWithoutFiles(RepairRun run)
    {
        var servers = run.Start(3);
        servers[2].Crash(closesConnections: true);
        ForgetFiles(run, [servers[1]]);
    }

    // For longer than read errors are waited out.
    private static void ForgetFiles(RepairRun run, SimulatedServer[] servers)
    {
        Array.ForEach(servers, static server => server.StartWithoutFiles());
        run.Pass(40_000);
        Expect(run.Servers.All(static server => server.Id.Folder == 1), "identity: a folder has lost its id without a majority");
        Array.ForEach(servers, static server => server.ReturnFiles());
        run.AwaitWrites();
        run.Serve();
        Expect(run.MinVoters == 3, "voters: a folder was removed although its files have returned");
    }

    private static void FilesNeverReturn(RepairRun run)
    {
        var servers = run.Start(5)[..2];
        Array.ForEach(servers, static server => server.StartWithoutFiles());
        run.AwaitHealth();
        Expect(servers.All(static server => server.Id.Folder == 2), "identity: a folder without its log has kept its id");
        Expect(run.MinVoters == 4, $"voters: only {run.MinVoters} were left");
    }

    private static void OutdatedFilesReturn(RepairRun run)
    {
        var servers = run.Start(3);
        var copy = servers[1].Disk.Copy();
        run.AwaitWrites(count: 40);
        servers[1].StartWithoutFiles();
        servers[2].StartWithoutFiles();
        run.Pass(3_000);
        servers[1].ReturnFiles();
        servers[1].Restore(copy);
        servers[2].ReturnFiles();
        run.Until(() => servers[1].Id.Folder == 2, "the old copy is not detected");
        run.AwaitHealth();
    }

    private static void TwoOfFiveLogsAreDestroyed(RepairRun run)
    {
        foreach (var server in run.Start(5)[1..3])
        {
            server.GiveUp();
            server.Start();
            // Catching up takes a while.
            server.StallDisk(3_000);
        }
        run.AwaitHealth();
        Expect(run.MinVoters == 4, $"voters: only {run.MinVoters} were left");
    }

    private static void VolumeIsLost(RepairRun run)
    {
        var server = run.Start(3)[0];
        server.LoseDisk();
        server.Start();
        run.Pass(4_000);
        Expect(run.MinVoters == 3, "voters: a folder was replaced without the option");
        server.Crash(closesConnections: true);
        server.Repair = server.Repair with { AutoReplace = true };
        server.Start();
        run.AwaitHealth();
    }

    private static void SecondProcessHasTheId(RepairRun run)
    {
        var servers = run.Start(3);
        run.Pass(2_000);
        var report = new FolderReport(FolderKind.Empty, "", "", Guid.Empty, 0, null) { AutoReplace = true };
        var header = new Header(servers[1].Id with { Folder = 99 }, servers[0].Id, 0);
        servers[0].After(0, member => member.Receive(new ProbeResponse(header, 0, report)));
        run.AwaitWrites();
        Expect(run.MinVoters == 3, "voters: a folder that responds was replaced");
    }

    private static void OldCopyStartsAfterElection(RepairRun run)
    {
        var servers = run.Start(3);
        var copy = servers[1].Disk.Copy();
        run.AwaitWrites();
        run.Pass(3_000);
        servers[1].Crash(closesConnections: true);
        // Only the other follower still knows something.
        servers[0].Crash(closesConnections: true);
        servers[0].Start();
        run.AwaitWrites();
        servers[1].Restore(copy);
        servers[1].Start();
        run.Until(() => servers[1].Id.Folder == 2, "the old copy is not detected");
        run.AwaitHealth();
    }

    // Afterwards only the leader has the last writes, and no server remembers another.
    private static SimulatedServer[] StopAllAndRestoreOne(RepairRun run)
    {
        var servers = run.Start(3);
        var copy = servers[1].Disk.Copy();
        servers[2].Crash(closesConnections: true);
        run.AwaitWrites(count: 40);
        servers[0].Crash(closesConnections: true);
        servers[1].Crash(closesConnections: true);
        servers[1].Restore(copy);
        return servers;
    }

    private static void AllStartWithOldCopy(RepairRun run)
    {
        var servers = StopAllAndRestoreOne(run);
        servers[1].Start();
        servers[2].Start();
        // Longer than some elections take, but within two election timeouts of the fastest clock.
        run.Pass(450);
        servers[0].Start();
        run.AwaitHealth();
    }

    private static void OldCopyHasElectedALeader(RepairRun run)
    {
        var servers = StopAllAndRestoreOne(run);
        var intact = servers[0].Disk.Tail;
        foreach (var server in servers)
        {
            server.IsUnchecked = true;
            // The leader's rows must show the fork, as they do between two reports. CopyTests has the other case.
            server.Repair = server.Repair with { CopyRules = new IgnoresForks() };
        }
        servers[1].Start();
        servers[2].Start();
        run.Until(() => run.Leader?.Member!.Node is { } node && node.Committed.Term == node.Term, "no leader");
        servers[0].Start();
        run.Until(() => servers[0].Member!.IsRemoved, "the server with the lost writes continues to serve");
        run.Pass(3_000);
        Expect(servers[0].Disk.Tail == intact && run.Leader is not null, "history: the intact log has changed, or no server leads");
    }
}
