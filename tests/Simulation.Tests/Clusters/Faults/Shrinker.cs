using System.Diagnostics;

namespace Coordination.Simulation.Tests.Clusters.Faults;

/// <summary>Searches for a failing run with fewer faults.</summary>
/// <remarks>Removing a fault changes everything after it. The result is a failing run, but not always with the same
/// cause.</remarks>
internal static class Shrinker
{
    /// <summary>Searches for a smaller failing run.</summary>
    /// <param name="failing">The failing run.</param>
    /// <param name="outcome">Its outcome.</param>
    /// <param name="maxDuration">The maximum duration of the search.</param>
    public static (SimulationRun Run, SimulationOutcome Outcome) Shrink(
        SimulationRun failing, SimulationOutcome outcome, TimeSpan maxDuration)
    {
        var started = Stopwatch.StartNew();
        // Faults after the failure are irrelevant.
        failing = failing with { Faults = [.. failing.Faults.Where(fault => fault.At <= outcome.Length)] };
        for (int chunks = 2; chunks <= 2 * failing.Faults.Count && started.Elapsed < maxDuration;)
        {
            int length = (failing.Faults.Count + chunks - 1) / chunks;
            bool isSmaller = false;
            for (int start = 0; start < failing.Faults.Count && started.Elapsed < maxDuration;)
            {
                var smaller = failing with
                {
                    Faults = [.. failing.Faults.Take(start), .. failing.Faults.Skip(start + length)],
                };
                var played = smaller.Play();
                if (played.Failure is null)
                {
                    start += length;
                    continue;
                }
                (failing, outcome, isSmaller) = (smaller, played, true);
            }
            if (!isSmaller)
                chunks *= 2;
        }
        return (failing, outcome);
    }
}
