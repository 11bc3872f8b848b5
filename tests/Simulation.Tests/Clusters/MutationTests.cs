using Coordination.Simulation.Tests.Clusters.Mutating;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Verifies that the simulation detects defects.</summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    private const int FirstSeed = 1;
    // Some defects have an effect only if a silo starts at a certain moment. The limit leaves room for changes of the simulation.
    private const int MaxSeeds = 2_000;

    /// <remarks>The search for rare defects begins with a seed that detects them, to save time.</remarks>
    [Theory]
    [Trait("Length", "long")]
    [InlineData(typeof(TwoRowsAtOnePosition), "another state")]
    [InlineData(typeof(SkippedRow), "another state")]
    [InlineData(typeof(EarlyAcknowledgement), "another state", 6)]
    [InlineData(typeof(UnknownOutcomeAsRejection), "in the log", 34)]
    [InlineData(typeof(CachedTail), "was acknowledged before it asked")]
    [InlineData(typeof(EarlyExpiry), "was taken for silent")]
    [InlineData(typeof(LateExpiry), "is still open", 3)]
    [InlineData(typeof(ReadsBeforeWrites), "waits for the answer")]
    [InlineData(typeof(LostEvents), "before the event for")]
    [InlineData(typeof(UncheckedPrefix), "another state", 144)]
    [InlineData(typeof(ObserverEpochs), "is an observer, and has begun", 3)]
    [InlineData(typeof(OverstatedFormatLevel), "cannot read", 180)]
    [InlineData(typeof(ObserversExpireSessions), "is an observer, and judges", 3)]
    [InlineData(typeof(RepeatedWrites), "is in the log twice", 14)]
    [InlineData(typeof(CurrentStatInResponses), "of what did")]
    [InlineData(typeof(CheckpointWithoutResponses), "another state")]
    [InlineData(typeof(ReadsOfPartialEntries), "where the log has", 24)]
    [InlineData(typeof(StaleReadOnlySilos), "is shown", 6)]
    public void Broken_guarantee_is_detected(Type mutations, string finding, int firstSeed = FirstSeed)
    {
        var findings = new List<string>();
        for (int seed = firstSeed; seed < firstSeed + MaxSeeds; seed++)
        {
            var outcome = SimulationRun.Of(seed, (Mutations)Activator.CreateInstance(mutations)!).Play();
            if (outcome.Failure is not { } failure)
                continue;
            findings.Add(failure.Message.Split('\n')[0]);
            if (failure.Message.Contains(finding, StringComparison.Ordinal))
            {
                output.WriteLine($"seed {seed}: {findings[^1]}");
                return;
            }
        }
        Assert.Fail($"not found out by {MaxSeeds} seeds; what was found: {string.Join('\n', findings)}");
    }

    [Fact]
    public void Same_seed_repeats_the_run()
    {
        var first = SimulationRun.Of(FirstSeed + 1).Play();
        var second = SimulationRun.Of(FirstSeed + 1).Play();
        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Steps, second.Steps);
        Assert.NotEmpty(first.Trace);
    }
}
