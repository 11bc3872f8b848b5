using System.Globalization;

namespace Coordination.Cluster.Tests.Histories;

/// <summary>The settings in the environment.</summary>
/// <param name="FirstSeed">The seed of the first run. Later runs have the next seeds.</param>
/// <param name="Duration">How long runs are repeated; null for a single run.</param>
/// <param name="MaxFaultDuration">The maximum duration of a fault in a cluster.</param>
internal sealed record HistorySettings(int FirstSeed, TimeSpan? Duration, TimeSpan MaxFaultDuration)
{
    public const string SecondsVariable = "COORDINATION_HISTORY_SECONDS";
    public const string SeedVariable = "COORDINATION_HISTORY_SEED";
    public const string FaultVariable = "COORDINATION_HISTORY_FAULT_SECONDS";

    private const int DefaultMaxFault = 5;

    public static HistorySettings FromEnvironment() => new(
        Number(SeedVariable) ?? Random.Shared.Next(1_000_000_000),
        Number(SecondsVariable) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
        TimeSpan.FromSeconds(Number(FaultVariable) ?? DefaultMaxFault));

    private static int? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
