using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Rows;
using Coordination.Simulation.Tests.Ensembles.Simulating;
using static Coordination.Simulation.Tests.Ensembles.Simulating.RepairRun;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Rules of the single writer that random faults do not reach, or that concern delays. Each scenario must fail without its
/// rule.</summary>
public sealed class WriterScenarioTests(ITestOutputHelper output)
{
    private const int Runs = 2;
    private const int MaxMutationSeeds = 20;

    private static readonly Dictionary<string, Action<QuietEnsemble>> _scenarios = ((Action<QuietEnsemble>[])
    [
        WriterStalls, SiloOfLeaderLoads, SiloFarBehindIsElected, RemovedServerForwards, RepeatedRequestsPileUp, EpochEnds,
        LeaderIsKilled, DisksAreSlow, ConfirmationsAreSlow, DiskOfLeaderHangs, DiskOfFollowerHangs, VotersLackCheckpoints,
        DecidingRowsAreTrimmed, WriterRestartsAfterARepetition, DamagedLeaderIsElectedAgain,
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
    [InlineData(typeof(StalledWriterLeads), nameof(WriterStalls), "progress")]
    [InlineData(typeof(LoadingSiloLeads), nameof(SiloOfLeaderLoads), "progress")]
    [InlineData(typeof(SiloFarBehindLeads), nameof(SiloFarBehindIsElected), "progress")]
    [InlineData(typeof(RequestsOfAnyFolder), nameof(RemovedServerForwards), "removed server")]
    [InlineData(typeof(UnlimitedInbox), nameof(RepeatedRequestsPileUp), "back pressure")]
    [InlineData(typeof(EndlessEpoch), nameof(EpochEnds), "forged term")]
    [InlineData(typeof(ElectionEndsRequests), nameof(LeaderIsKilled), "connection loss")]
    [InlineData(typeof(RowForEachRequest), nameof(DisksAreSlow), "many rows")]
    [InlineData(typeof(UnlimitedRows), nameof(DisksAreSlow), "large row")]
    [InlineData(typeof(OneRowInFlight), nameof(ConfirmationsAreSlow), "progress")]
    [InlineData(typeof(NoticesAfterFlush), nameof(DiskOfLeaderHangs), "progress")]
    [InlineData(typeof(ApplyingAfterFlush), nameof(DiskOfFollowerHangs), "progress")]
    [InlineData(typeof(NoVoteWithoutCheckpoint), nameof(VotersLackCheckpoints), "progress")]
    [InlineData(typeof(GuessedOutcomes), nameof(DecidingRowsAreTrimmed), "twice")]
    [InlineData(typeof(ForgottenNumbers), nameof(WriterRestartsAfterARepetition), "twice")]
    [InlineData(typeof(ConstantHandoverPause), nameof(DamagedLeaderIsElectedAgain), "progress")]
    [Trait("Length", "long")]
    public void Broken_rule_is_detected(Type mutation, string scenario, string finding) =>
        output.WriteLine(Seeds.Find(finding, MaxMutationSeeds, seed => Play(scenario, seed, Mutation.Of(mutation))));

    private static string? Play(string scenario, int seed, Mutation mutation)
    {
        var ensemble = new QuietEnsemble(seed, servers: 3, mutation: mutation);
        // A failure of the start is no finding.
        ensemble.Start();
        try
        {
            _scenarios[scenario](ensemble);
            return null;
        }
        catch (Simulating.SimulationFailure failure)
        {
            return failure.Message;
        }
    }

    private static SimulatedServer[] Followers(QuietEnsemble ensemble) =>
        [.. ensemble.Servers.Where(server => server != ensemble.Leader)];

    private static void Execute(QuietEnsemble ensemble, CommandKind kind, SimulatedServer target)
    {
        var call = ensemble.Leader!.Member!.ExecuteAsync(new Command(kind) { ServerId = target.Id.Server });
        ensemble.RunUntil(() => call.IsCompleted);
    }

    private static void AwaitOtherLeader(QuietEnsemble ensemble, SimulatedServer leader, long maxMilliseconds) =>
        ensemble.RunUntil(() => ensemble.Leader is { } next && next != leader, maxMilliseconds);

    private static void WriterStalls(QuietEnsemble ensemble)
    {
        var leader = ensemble.Leader!;
        leader.Writer!.Pause(60_000);
        // Simulated clocks are up to 30 % fast or slow.
        Expect(ensemble.RunUntil(() => ensemble.Leader != leader, 15_000) > 6_000, "handover: a long request causes an election");
        AwaitOtherLeader(ensemble, leader, 1_000);
    }

    private static void SiloOfLeaderLoads(QuietEnsemble ensemble)
    {
        var leader = ensemble.Leader!;
        leader.After(0, _ => leader.RestartSilo(40_000));
        AwaitOtherLeader(ensemble, leader, 2_000);
    }

    private static void SiloFarBehindIsElected(QuietEnsemble ensemble)
    {
        var (behind, term) = (Followers(ensemble)[0], ensemble.Term);
        behind.Writer!.Pause(60_000);
        long position = behind.Member!.CommitIndex + 300;
        ensemble.RunUntil(() => behind.Member.CommitIndex > position);
        ensemble.Leader!.After(0, member => member.Node.TransferLeadership(behind.Id));
        ensemble.RunUntil(() => ensemble.Term > term);
        AwaitOtherLeader(ensemble, behind, 2_000);
    }

    private static void RemovedServerForwards(QuietEnsemble ensemble)
    {
        var removed = Followers(ensemble)[0];
        Execute(ensemble, CommandKind.Remove, removed);
        var write = removed.Writer!.Clients.Submit([new TakeNumbersOperation("n", 1)])[0];
        ensemble.Run(2_000);
        Expect(write.Zxid == 0, $"removed server: its {write} is applied");
    }

    // The simulated link fails if the leader has kept too much.
    private static void RepeatedRequestsPileUp(QuietEnsemble ensemble)
    {
        var clients = Followers(ensemble)[0].Writer!.Clients;
        ensemble.RunUntil(() => clients.HasSession);
        ensemble.Leader!.Writer!.Pause(6_800);
        clients.Submit(Enumerable.Repeat(new SetDataOperation(Model.PathOf(0), new byte[60_000], version: 1000), 68));
        ensemble.Run(6_800);
        ensemble.RunUntilAllWrite();
    }

    // The simulated link fails if the writer offers a row of another epoch.
    private static void EpochEnds(QuietEnsemble ensemble)
    {
        var leader = ensemble.Leader!;
        leader.After(0, static member =>
        {
            var tail = member.Log.Tail;
            long zxid = (tail.LastZxid | uint.MaxValue) - 1;
            using var batch = new BatchWriter();
            batch.BeginEntry(new EntryHeader(zxid, 0, 0, 0));
            batch.WriteCounter("c", 0);
            batch.EndEntry(zxid);
            _ = member.AppendAsync(new RowEntry(tail.Next(zxid, zxid, batch.Body.ToArray())), tail);
        });
        ensemble.Run(500);
        Execute(ensemble, CommandKind.Transfer, Followers(ensemble)[0]);
        ensemble.RunUntilAllWrite();
    }

    private static void LeaderIsKilled(QuietEnsemble ensemble)
    {
        var others = Followers(ensemble).Select(static server => server.Writer!.Clients).ToList();
        int before = others.Sum(static clients => clients.Unknown);
        ensemble.RunUntil(() => others.Exists(static clients => clients.Open.Any()));
        ensemble.Leader!.Crash(closesConnections: true);
        ensemble.RunUntilAllWrite();
        Expect(others.Sum(static clients => clients.Unknown) == before, "connection loss: a client of another silo notices");
    }

    private static void DecidingRowsAreTrimmed(QuietEnsemble ensemble)
    {
        var follower = Followers(ensemble)[0];
        var writer = follower.Writer!;
        ensemble.RunUntil(() => writer.Clients.Open.Any(static write => write.Zxid != 0));
        writer.Pause(3_000);
        ensemble.Run(2_900);
        follower.Trim(kept: 0);
        ensemble.RunUntil(() => follower.Writer != writer);
        ensemble.RunUntilAllWrite();
    }

    // The first request of a silo is in the leader's log, but not committed, so the silo repeats it. The next writer receives that.
    private static void WriterRestartsAfterARepetition(QuietEnsemble ensemble)
    {
        var (leader, follower) = (ensemble.Leader!, Followers(ensemble)[0]);
        int silos = leader.Member!.ReadNextNumbers().Count;
        foreach (var server in ensemble.Servers)
            server.FlushDelay = 1_000;
        follower.After(0, _ => follower.RestartSilo(0));
        ensemble.RunUntil(() => leader.Member.ReadNextNumbers().Count > silos);
        leader.Writer!.Pause(60_000);
        foreach (var server in ensemble.Servers)
            server.FlushDelay = 0;
        ensemble.Run(2_500);
        // The leader would end the term by a handover to any silo that has forwarded on its present connection.
        foreach (var other in Followers(ensemble))
        {
            other.Writer!.Pause(1_500);
            ensemble.Disconnect(other);
            ensemble.Run(500);
        }
        leader.After(0, _ => leader.RestartSilo(0));
        ensemble.Run(1_000);
        ensemble.RunUntilAllWrite();
    }

    private static void DisksAreSlow(QuietEnsemble ensemble)
    {
        const int Flushes = 25;
        foreach (var server in ensemble.Servers)
            server.FlushDelay = 200;
        int before = ensemble.Rows.Count;
        ensemble.Run(Flushes * 200);
        int rows = ensemble.Rows.Count - before;
        Expect(rows <= 3 * Flushes, $"many rows: {rows} in the time of {Flushes} flushes");

        byte[] path = Model.PathOf(Model.Paths);
        ensemble.Leader!.Writer!.Clients.Submit(
            [SimulatedClients.Create(path), .. Enumerable.Repeat(new SetDataOperation(path, new byte[2000], -1), 100)]);
        ensemble.RunUntilAllWrite();
        Expect(ensemble.Rows.All(static row => row.Body.Length < 85_000), "large row: it needs the large object heap");
    }

    private static void ConfirmationsAreSlow(QuietEnsemble ensemble)
    {
        foreach (var follower in Followers(ensemble))
            follower.FlushDelay = 300;
        var leader = ensemble.Leader!.Member!;
        ensemble.RunUntil(() => leader.Log.Tail.Position - leader.CommitIndex >= 10, 5_000);
    }

    private static void DiskOfLeaderHangs(QuietEnsemble ensemble)
    {
        var leader = ensemble.Leader!.Member!;
        ensemble.Leader.StallDisk(3_000);
        ensemble.Run(300);
        for (int notice = 0; notice < 10; notice++)
        {
            long commit = leader.CommitIndex;
            ensemble.RunUntil(() => ensemble.Servers.All(server => server.Member!.CommitIndex >= commit), 20);
            ensemble.RunUntil(() => leader.CommitIndex > commit);
        }
    }

    private static void DiskOfFollowerHangs(QuietEnsemble ensemble)
    {
        Followers(ensemble)[0].StallDisk(10_000);
        ensemble.Run(300);
        ensemble.RunUntilAllWrite(maxMilliseconds: 4_000);
    }

    // The only other candidates have silos that load, and hand the leadership back. With slow disks, that takes seconds.
    private static void DamagedLeaderIsElectedAgain(QuietEnsemble ensemble)
    {
        const int Samples = 300;
        var (leader, term) = (ensemble.Leader!, ensemble.Term);
        foreach (var follower in Followers(ensemble))
        {
            follower.NeverLoads = true;
            follower.After(0, _ => follower.RestartSilo(0));
        }
        foreach (var server in ensemble.Servers)
            server.FlushDelay = 300;
        ensemble.Run(3_000);
        leader.Spoil(Damage.Log);
        ensemble.Run(15_000);
        Expect(ensemble.Term >= term + 4, "handover: the leadership has not returned repeatedly");
        int leading = 0;
        for (int sample = 0; sample < Samples; sample++)
        {
            ensemble.Run(100);
            leading += ensemble.Leader == leader ? 1 : 0;
        }
        Expect(leading > Samples / 2, $"progress: the only silo leads in {leading} of {Samples} samples");
        ensemble.RunUntilAllWrite();
    }

    // Neither can fetch a checkpoint from the other.
    private static void VotersLackCheckpoints(QuietEnsemble ensemble)
    {
        var voters = Followers(ensemble);
        ensemble.Leader!.Crash(closesConnections: true);
        foreach (var voter in voters)
            voter.Spoil(Damage.Checkpoint);
        ensemble.RunUntilAllWrite(maxMilliseconds: 10_000);
    }
}
