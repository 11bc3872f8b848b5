using System.Diagnostics;
using Coordination.Simulation.Tests.Ensembles.Simulating;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>Members with the real consensus core and the real write path of their silos, on simulated disks and networks.</summary>
/// <remarks>COORDINATION_ENSEMBLE_SEEDS is the number of runs, and COORDINATION_ENSEMBLE_SEED the first seed.</remarks>
public sealed class SimulationTests(ITestOutputHelper output)
{
    private const int DefaultRuns = 300;
    private const int MaxMutationSeeds = 3_000;

    [Fact]
    public void Store_keeps_its_promises_under_random_faults()
    {
        int? given = Seeds.Number("COORDINATION_ENSEMBLE_SEED");
        int first = given ?? 1;
        int runs = Seeds.Number("COORDINATION_ENSEMBLE_SEEDS") ?? (given is null ? DefaultRuns : 1);
        var started = Stopwatch.StartNew();
        var (recovered, appends, writes) = (0, 0L, 0L);
        for (int seed = first; seed < first + runs; seed++)
        {
            var outcome = SimulationRun.Play(seed, new Mutation());
            if (outcome.Failure is not null)
                Report(seed, outcome.Failure);
            recovered += outcome.HasRecovered ? 1 : 0;
            appends += outcome.Appends;
            writes += outcome.Writes;
        }
        output.WriteLine(
            $"{runs} runs in {started.Elapsed.TotalSeconds:0.0} s; {recovered} kept a majority; {appends} rows proposed, "
            + $"{writes} writes forwarded");
        Assert.True(
            runs < DefaultRuns || recovered > runs * 0.9, "too many runs lose their majority, and do not check the progress");
    }

    // Disks and links are slow, and the leader's silo is the last to raise the format level.
    [Fact]
    public void Silos_without_a_turn_write_once_they_forward()
    {
        const int Seed = 89397;
        Assert.Null(SimulationRun.Play(Seed, new Mutation()).Failure);
        // A change of the random faults can take this case from the seed.
        Assert.StartsWith("progress", SimulationRun.Play(Seed, Mutation.Of(typeof(NoForwarding))).Failure);
    }

    [Theory]
    [InlineData(typeof(AnswerBeforeFlush), "lost row")]
    [InlineData(typeof(EmptyFolderVotes), "lost row")]
    [InlineData(typeof(UncommittedRowDecides), "lost row")]
    [InlineData(typeof(SentRowFails), "rejected row")]
    [InlineData(typeof(HeartbeatWithoutQuorum), "lease")]
    [InlineData(typeof(MajorityFounds), "lost row")]
    [InlineData(typeof(TwoVotesInATerm), "election safety")]
    [InlineData(typeof(StaleReadIndex), "stale read")]
    [InlineData(typeof(UncommittedRowDecides), "outcome")]
    [InlineData(typeof(RepeatedRequests), "twice")]
    [InlineData(typeof(SkippedRequests), "order")]
    [InlineData(typeof(EarlyForwarding), "invalid row")]
    [InlineData(typeof(EarlyWriter), "invalid entry")]
    [InlineData(typeof(RequestsOfAnyTerm), "twice")]
    [InlineData(typeof(UnloggedRejections), "invalid row")]
    [InlineData(typeof(NoBackPressure), "back pressure")]
    [InlineData(typeof(EarlyEviction), "unreadable row")]
    [InlineData(typeof(EpochOfTheWriter), "forged term")]
    [InlineData(typeof(LeaderWithoutTree), "progress")]
    [InlineData(typeof(NoRepetition), "progress")]
    [InlineData(typeof(RowWithoutZxid), "forged term")]
    [InlineData(typeof(TimeoutAsError), "outcome")]
    [InlineData(typeof(ForwardingAtAnyLevel), "format level")]
    [InlineData(typeof(ProposedAndForwarded), "twice")]
    [InlineData(typeof(UnloggedRepeats), "invalid row")]
    [InlineData(typeof(UnloggedIndex), "outcome")]
    [InlineData(typeof(RejectionsAfterRow), "order")]
    [InlineData(typeof(LateAttach), "withdrawn request")]
    [InlineData(typeof(WithdrawnWrites), "order")]
    [InlineData(typeof(NewRequestsFirst), "order")]
    [InlineData(typeof(RevalidatedRow), "twice")]
    [InlineData(typeof(WithoutMemoryLimit), "invalid entry")]
    [InlineData(typeof(WithoutTimeToLiveOption), "invalid entry")]
    [InlineData(typeof(WithoutIdentities), "outcome")]
    [InlineData(typeof(WithoutWriteNumber), "twice")]
    [InlineData(typeof(StaleClose), "invalid entry")]
    [InlineData(typeof(EarlyCheckpoint), "checkpoint")]
    [InlineData(typeof(EarlyTrimming), "folder")]
    [Trait("Length", "long")]
    public void Broken_rule_is_detected(Type mutation, string finding) => output.WriteLine(Seeds.Find(
        finding, MaxMutationSeeds, seed => SimulationRun.Play(seed, Mutation.Of(mutation)).Failure));

    private static void Report(int seed, string failure)
    {
        var trace = new List<string>();
        SimulationRun.Play(seed, new Mutation(), trace);
        Seeds.Fail(failure, trace, Seeds.Command(
            $"COORDINATION_ENSEMBLE_SEED={seed}", typeof(SimulationTests), nameof(Store_keeps_its_promises_under_random_faults)));
    }
}
