using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Server.LogGrain;
using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Verifies that the simulation detects broken safety rules of the log grain.</summary>
[Trait("Length", "long")]
public sealed class LogGrainMutationTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 2_000;

    // Sessions and leases outlast the time after which a silo gives up its appends.
    private static readonly SimulationShape s_patient = new()
    {
        HasLogGrain = true,
        FaultTime = TimeSpan.FromSeconds(20),
        Lease = TimeSpan.FromSeconds(10),
        MinTimeout = TimeSpan.FromSeconds(15),
        MaxTimeout = TimeSpan.FromSeconds(15),
        ThinkTime = TimeSpan.FromMilliseconds(30),
    };

    /// <remarks>The search begins with a seed that detects the defect, to save time.</remarks>
    [Theory]
    [InlineData(typeof(WritesBeforeTheTermEnds), 27)]
    [InlineData(typeof(PublishesEarly), 1)]
    [InlineData(typeof(AppliesEarlyRowsAfterAnyAnswer), 1)]
    [InlineData(typeof(ConfirmsByPosition), 10)]
    [InlineData(typeof(OmitsRejections), 1)]
    public void Broken_rule_is_detected(Type rules, int firstSeed) =>
        Search(rules, firstSeed, static seed => SimulationRun.Of(seed, hasLogGrain: true));

    /// <remarks>The writer commits requests after a pause, in which their silo has failed to end the term.</remarks>
    [Theory]
    [InlineData(typeof(JoinsATermAgain), 38, 12, 30)]
    [InlineData(typeof(ReportsUnknownOutcomeAsError), 9, 1, 10)]
    public void Broken_rule_is_detected_after_a_pause_of_the_writer(Type rules, int firstSeed, int pause, int lease) => Search(
        rules, firstSeed,
        seed => new SimulationRun(
            seed, s_patient with { Silos = 2, Lease = TimeSpan.FromSeconds(lease) },
            [
                new Fault(TimeSpan.FromSeconds(6), FaultKind.FailAppends, seed, TimeSpan.FromSeconds(Math.Max(7, pause + 1))),
                new Fault(TimeSpan.FromSeconds(6), FaultKind.PauseSilo, seed + 1, TimeSpan.FromSeconds(pause)),
            ],
            Mutations.None));

    [Fact]
    public void Request_of_an_earlier_term_is_detected() => Search(
        typeof(AcceptsAnyTerm), 11,
        static seed => new SimulationRun(
            seed, s_patient,
            [
                new Fault(TimeSpan.FromSeconds(1), FaultKind.DisturbGrainCalls, seed, TimeSpan.FromSeconds(2)),
                new Fault(TimeSpan.FromSeconds(5), FaultKind.DisturbGrainCalls, seed, TimeSpan.FromSeconds(2)),
            ],
            Mutations.None));

    /// <remarks>The inbox drops a repeated message. So the rule matters only for one that has both old and new requests: after a
    /// lost call, while earlier requests wait for the database.</remarks>
    [Fact]
    public void Request_that_is_accepted_twice_is_detected() => Search(
        typeof(AcceptsAnyNumber), 50,
        static seed => new SimulationRun(
            seed, s_patient with { DatabaseLatency = TimeSpan.FromMilliseconds(4) },
            [
                new Fault(TimeSpan.FromSeconds(1), FaultKind.SlowDatabase, seed, TimeSpan.FromSeconds(18)),
                .. Enumerable.Range(0, 3).Select(static silo =>
                    new Fault(TimeSpan.FromSeconds(10), FaultKind.DisturbGrainCalls, silo, TimeSpan.FromSeconds(8))),
            ],
            Mutations.None));

    [Fact]
    public void Same_seed_repeats_the_run()
    {
        var (first, second) = (SimulationRun.Of(2, hasLogGrain: true).Play(), SimulationRun.Of(2, hasLogGrain: true).Play());
        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Steps, second.Steps);
        Assert.NotEqual(0, first.Counts.Terms);
    }

    private void Search(Type rules, int firstSeed, Func<int, SimulationRun> runOf)
    {
        var mutations = new Mutations { TermRules = (TermRules)Activator.CreateInstance(rules)! };
        for (int seed = firstSeed; seed < firstSeed + MaxSeeds; seed++)
        {
            if ((runOf(seed) with { Mutations = mutations }).Play().Failure is not { } failure)
                continue;
            output.WriteLine($"seed {seed}: {failure.Message.Split('\n')[0]}");
            Assert.Null(runOf(seed).Play().Failure);
            return;
        }
        Assert.Fail($"not found out by {MaxSeeds} seeds");
    }

    private sealed class WritesBeforeTheTermEnds : TermRules
    {
        public override bool EndsTermFirst => false;
    }

    private sealed class JoinsATermAgain : TermRules
    {
        public override bool CanJoin(Guid term, Guid joinedLast) => true;
    }

    private sealed class AcceptsAnyTerm : TermRules
    {
        public override bool IsValidIn(Guid named, Guid open) => true;
    }

    private sealed class AcceptsAnyNumber : TermRules
    {
        public override bool CanAccept(long number, long next) => true;
    }

    private sealed class PublishesEarly : TermRules
    {
        public override bool PublishesBeforeCommit => true;
    }

    private sealed class AppliesEarlyRowsAfterAnyAnswer : TermRules
    {
        public override bool Confirms(LogTail committed, LogTail early) => true;
    }

    private sealed class ConfirmsByPosition : TermRules
    {
        public override bool Confirms(LogTail committed, LogTail early) => committed.Position >= early.Position;
    }

    private sealed class ReportsUnknownOutcomeAsError : TermRules
    {
        public override ErrorCode UnknownOutcome => ErrorCode.SystemError;
    }

    private sealed class OmitsRejections : TermRules
    {
        public override Decision? FindLogged(in Decision decision) => decision.Kind == DecisionKind.Rejected ? null : decision;
    }
}
