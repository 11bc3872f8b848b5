namespace Coordination.Simulation.Tests.Clusters;

/// <summary>The settings in the environment.</summary>
/// <param name="FirstSeed">The seed of the first run. Later runs have the next seeds.</param>
/// <param name="Duration">How long new runs are started; null for a single run.</param>
/// <param name="TraceFile">The file for the trace of a failing run; null to print only its end.</param>
internal sealed record SimulationSettings(int FirstSeed, TimeSpan? Duration, string? TraceFile)
{
    public const string SecondsVariable = "COORDINATION_SIMULATION_SECONDS";
    public const string SeedVariable = "COORDINATION_SIMULATION_SEED";
    public const string TraceVariable = "COORDINATION_SIMULATION_TRACE";

    private static readonly TimeSpan _defaultDuration = TimeSpan.FromSeconds(15);

    /// <summary>By default, the same seeds are used each time, so that results are comparable. With a duration, the seeds are
    /// random. With only a seed, there is a single run.</summary>
    public static SimulationSettings FromEnvironment()
    {
        int? seconds = Seeds.Number(SecondsVariable);
        int? seed = Seeds.Number(SeedVariable);
        return new SimulationSettings(
            seed ?? (seconds is null ? 1 : Random.Shared.Next(1_000_000_000)),
            seconds is { } given ? TimeSpan.FromSeconds(given) : seed is null ? _defaultDuration : null,
            Environment.GetEnvironmentVariable(TraceVariable));
    }
}
