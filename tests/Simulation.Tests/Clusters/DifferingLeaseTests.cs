using Coordination.Simulation.Tests.Clusters.Faults;
using Coordination.Simulation.Tests.Clusters.Mutating;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Each silo starts with a long or a short lease, as while the option is raised or lowered.</summary>
[Trait("Length", "long")]
public sealed class DifferingLeaseTests(ITestOutputHelper output)
{
    private const int Runs = 20;

    private static IEnumerable<int> AllSeeds => Enumerable.Range(
        Seeds.Number(SimulationSettings.SeedVariable) ?? 1, Seeds.Number("COORDINATION_SIMULATION_SEEDS") ?? Runs);

    [Fact]
    public void Guarantees_hold_under_random_faults() => AssertNoFailure(static seed => WithRandomFaults(seed, Mutations.None));

    [Fact]
    public void Healthy_silos_survive_outages_of_the_database() =>
        AssertNoFailure(static seed => WithOutages(seed, Mutations.None));

    [Fact]
    public void Session_that_ends_while_its_silo_serves_is_detected() =>
        AssertFailure(static seed => WithRandomFaults(seed, new HiddenLease()), "was taken for silent", firstSeed: 156);

    [Fact]
    public void Healthy_silo_that_is_declared_dead_is_detected() =>
        AssertFailure(static seed => WithOutages(seed, new HiddenLease()), "has no fault");

    private static void AssertNoFailure(Func<int, SimulationRun> create)
    {
        foreach (var run in AllSeeds.Select(create))
        {
            if (run.Play(isTraced: false).Failure is { } failure)
                Assert.Fail($"seed {run.Seed}: {failure.Message}\n{run.Shape}\n{string.Join('\n', run.Play().Trace.TakeLast(60))}");
        }
    }

    // The search for a rare defect begins with a seed that detects it, to save time.
    private void AssertFailure(Func<int, SimulationRun> create, string finding, int firstSeed = 1)
    {
        int found = Enumerable.Range(firstSeed, 500).FirstOrDefault(
            seed => create(seed).Play(isTraced: false).Failure?.Message.Contains(finding, StringComparison.Ordinal) is true);
        Assert.NotEqual(0, found);
        output.WriteLine($"seed {found}");
    }

    private static SimulationRun WithRandomFaults(int seed, Mutations mutations)
    {
        var random = new Random(seed);
        var shape = CreateShape(random) with { HasLogGrain = seed % 2 == 0 };
        return new SimulationRun(seed, shape, FaultPlan.Of(random, shape), mutations);
    }

    // Some outages exceed the short lease, but lie between two heartbeats of the long one. Lost calls fail soon, because a silo
    // whose reads hang for 5 s is stalled, and rightly stops its heartbeats.
    private static SimulationRun WithOutages(int seed, Mutations mutations)
    {
        var random = new Random(seed);
        var shape = CreateShape(random) with { MaxFailureDelay = TimeSpan.FromSeconds(1) };
        var faults = Enumerable.Range(1, (int)(shape.FaultTime.TotalSeconds / 4)).Select(number => new Fault(
            TimeSpan.FromSeconds(4 * number), FaultKind.TakeDatabaseDown, 0, TimeSpan.FromMilliseconds(random.Next(100, 2_000))));
        return new SimulationRun(seed, shape, [.. faults], mutations) { HasOnlyHealthySilos = true };
    }

    private static SimulationShape CreateShape(Random random)
    {
        var shape = SimulationShape.Of(random);
        return shape with
        {
            Silos = Math.Max(2, shape.Silos),
            FaultTime = TimeSpan.FromSeconds(random.Next(12, 20)),
            RecoveryTime = TimeSpan.FromSeconds(30),
            ThinkTime = TimeSpan.FromMilliseconds(random.Next(50, 200)),
            Lease = TimeSpan.FromMilliseconds(random.Next(3_000, 10_000)),
            ShortLease = TimeSpan.FromMilliseconds(random.Next(500, 1_500)),
            IsRecoveryQuiet = true,
        };
    }
}
