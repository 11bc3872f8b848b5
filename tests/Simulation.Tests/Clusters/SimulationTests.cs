using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Coordination.Simulation.Tests.Clusters.Checking;
using Coordination.Simulation.Tests.Clusters.Faults;

namespace Coordination.Simulation.Tests.Clusters;

/// <summary>Silos, their log and their clients in virtual time. All guarantees must hold under random faults.</summary>
/// <remarks>COORDINATION_SIMULATION_SECONDS is the duration. COORDINATION_SIMULATION_SEED alone repeats a single run.
/// COORDINATION_SIMULATION_TRACE is a file for the complete trace of a failing run.</remarks>
[Trait("Length", "long")]
public sealed class SimulationTests(ITestOutputHelper output)
{
    private const int MaxTraceLines = 60;
    private const int DefaultShortRuns = 40;

    private static readonly TimeSpan _maxShrinkTime = TimeSpan.FromSeconds(20);

    [Fact]
    public void Guarantees_hold_under_random_faults() => Run(hasLogGrain: false);

    [Fact]
    public void Guarantees_hold_with_the_log_grain() => Run(hasLogGrain: true);

    /// <remarks>COORDINATION_SIMULATION_SEEDS is the number of runs.</remarks>
    [Fact]
    public void Guarantees_hold_in_short_runs_with_the_log_grain()
    {
        var settings = SimulationSettings.FromEnvironment();
        int runs = Seeds.Number("COORDINATION_SIMULATION_SEEDS") ?? (settings.Duration is null ? 1 : DefaultShortRuns);
        var counts = new CheckCounts();
        foreach (var run in Enumerable.Range(settings.FirstSeed, runs).Select(SimulationRun.ShortOf))
        {
            var outcome = run.Play(isTraced: false);
            if (outcome.Failure is not null)
                Assert.Fail(Describe(run, run.Play(), settings, nameof(Guarantees_hold_in_short_runs_with_the_log_grain)));
            counts.Add(outcome.Counts);
        }
        output.WriteLine($"{runs} runs from seed {settings.FirstSeed} on: {counts}");
        Assert.True(runs < DefaultShortRuns || counts.Terms > runs, "the runs have too few terms");
    }

    private void Run(bool hasLogGrain, [CallerMemberName] string test = "")
    {
        var settings = SimulationSettings.FromEnvironment();
        var started = Stopwatch.StartNew();
        var counts = new CheckCounts();
        var simulated = TimeSpan.Zero;
        long steps = 0;
        int runs = 0;
        do
        {
            var run = SimulationRun.Of(settings.FirstSeed + runs, hasLogGrain: hasLogGrain);
            var outcome = run.Play();
            runs++;
            counts.Add(outcome.Counts);
            simulated += outcome.Length;
            steps += outcome.Steps;
            if (outcome.Failure is not null)
                Assert.Fail(Describe(run, outcome, settings, test));
        }
        while (started.Elapsed < settings.Duration);
        output.WriteLine(
            $"{runs} runs from seed {settings.FirstSeed} on, {simulated.TotalHours:0.00} h "
            + $"in {started.Elapsed.TotalSeconds:0} s, {steps} steps");
        output.WriteLine($"{counts}");
        Assert.True(settings.Duration is null || hasLogGrain == counts.RowsInTerms > 0);
    }

    private static string Describe(SimulationRun run, SimulationOutcome outcome, SimulationSettings settings, string test)
    {
        var (shrunk, shortest) = Shrinker.Shrink(run, outcome, _maxShrinkTime);
        if (settings.TraceFile is { } file)
            File.WriteAllLines(file, shortest.Trace);
        var text = new StringBuilder();
        text.AppendLine($"{outcome.Failure!.Message}\n\nWith less going wrong: {shortest.Failure!.Message}\n");
        text.AppendLine($"{shrunk.Shape}\n");
        foreach (var fault in shrunk.Faults)
            text.AppendLine($"  {fault}");
        text.AppendLine("\nIts last lines:");
        foreach (string line in shortest.Trace.TakeLast(MaxTraceLines))
            text.AppendLine(line);
        text.AppendLine().AppendLine(Seeds.Command(
            $"{SimulationSettings.SeedVariable}={run.Seed} {SimulationSettings.TraceVariable}=$PWD/trace.txt",
            typeof(SimulationTests), test));
        return text.ToString();
    }
}
