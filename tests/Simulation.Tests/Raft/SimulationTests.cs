using System.Diagnostics;
using Coordination.Simulation.Tests.Raft.Mutating;
using Coordination.Simulation.Tests.Raft.Simulating;

namespace Coordination.Simulation.Tests.Raft;

/// <summary>Ensembles in virtual time. The guarantees of Raft must hold under random faults.</summary>
/// <remarks>COORDINATION_CONSENSUS_SECONDS is the duration. COORDINATION_CONSENSUS_SEED alone repeats a single run.</remarks>
public sealed class SimulationTests(ITestOutputHelper output)
{
    private const int DefaultRuns = 2_000;

    [Fact]
    public void Guarantees_hold_under_random_faults()
    {
        int? seconds = Seeds.Number("COORDINATION_CONSENSUS_SECONDS");
        int? seed = Seeds.Number("COORDINATION_CONSENSUS_SEED");
        int first = seed ?? (seconds is null ? 1 : Random.Shared.Next(1_000_000_000));
        var started = Stopwatch.StartNew();
        int runs = 0;
        do
        {
            Play(first + runs);
            runs++;
        }
        while (seconds is { } given ? started.Elapsed < TimeSpan.FromSeconds(given) : seed is null && runs < DefaultRuns);
        output.WriteLine($"{runs} runs from seed {first} on in {started.Elapsed.TotalSeconds:0.0} s");
    }

    private static void Play(int seed)
    {
        if (SimulationRun.Play(seed, Mutation.None) is not { } failure)
            return;
        var trace = new List<string>();
        SimulationRun.Play(seed, Mutation.None, trace);
        Seeds.Fail(failure, trace, Seeds.Command(
            $"COORDINATION_CONSENSUS_SEED={seed}", typeof(SimulationTests), nameof(Guarantees_hold_under_random_faults)));
    }
}
