using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Server.Terms;
using Coordination.Simulation.Tests.Clusters.Mutating;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Verifies that the simulation detects a break of each safety rule of the log grain.</summary>
[Trait("Length", "long")]
public sealed class LogGrainMutationTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 2_000;

    /// <remarks>The search begins with a seed that detects the defect, to save time.</remarks>
    [Theory]
    [InlineData(typeof(WritesBeforeTheTermEnds), 10)]
    [InlineData(typeof(JoinsATermAgain), 1)]
    [InlineData(typeof(AcceptsAnyTerm), 1)]
    [InlineData(typeof(AcceptsAnyNumber), 573)]
    [InlineData(typeof(PublishesEarly), 1)]
    [InlineData(typeof(TrustsReceivedRows), 1)]
    [InlineData(typeof(ReportsUnknownOutcomeAsError), 1)]
    [InlineData(typeof(OmitsRejections), 1)]
    public void Broken_rule_is_detected(Type rules, int firstSeed)
    {
        var mutations = new Mutations { TermRules = (TermRules)Activator.CreateInstance(rules)! };
        for (int seed = firstSeed; seed < firstSeed + MaxSeeds; seed++)
        {
            if (SimulationRun.Of(seed, mutations, hasLogGrain: true).Play().Failure is not { } failure)
                continue;
            output.WriteLine($"seed {seed}: {failure.Message.Split('\n')[0]}");
            Assert.Null(SimulationRun.Of(seed, hasLogGrain: true).Play().Failure);
            return;
        }
        Assert.Fail($"not found out by {MaxSeeds} seeds");
    }

    [Fact]
    public void Same_seed_repeats_the_run()
    {
        var (first, second) = (SimulationRun.Of(2, hasLogGrain: true).Play(), SimulationRun.Of(2, hasLogGrain: true).Play());
        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Steps, second.Steps);
        Assert.NotEqual(0, first.Counts.Terms);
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

    private sealed class TrustsReceivedRows : TermRules
    {
        public override bool Follows(in LogRow row, LogTail applied) => true;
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
