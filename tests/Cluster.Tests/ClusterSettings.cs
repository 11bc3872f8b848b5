using System.Globalization;

namespace Coordination.Cluster.Tests;

/// <summary>The seed and the duration of the tests, from the environment.</summary>
internal static class ClusterSettings
{
    /// <summary>The seed of requests and faults. It does not determine their timing.</summary>
    internal static int Seed { get; } = Read("COORDINATION_CLUSTER_SEED") ?? Random.Shared.Next(1_000_000_000);

    /// <summary>The number of kills, or of power failures.</summary>
    internal static int Kills { get; } = Read("COORDINATION_CLUSTER_KILLS") ?? 3;

    /// <summary>With how many seeds the power is cut after each write and flush.</summary>
    internal static int PowerCutSeeds { get; } = Read("COORDINATION_CLUSTER_POWER_CUT_SEEDS") ?? 1;

    /// <summary>How often a random place in a file of an ensemble is damaged.</summary>
    internal static int Damages { get; } = Read("COORDINATION_CLUSTER_DAMAGES") ?? 10;

    /// <summary>How many rows of the table of failing files run in each mode; all by default.</summary>
    internal static int FileFaults { get; } = Read("COORDINATION_CLUSTER_FILE_FAULTS") ?? int.MaxValue;

    /// <summary>The duration of an outage of the log, or of a pause of a silo.</summary>
    internal static TimeSpan Outage { get; } = TimeSpan.FromSeconds(Read("COORDINATION_CLUSTER_OUTAGE_SECONDS") ?? 6);

    /// <summary>The duration of a load without faults, or with short pauses.</summary>
    internal static TimeSpan LoadDuration { get; } = TimeSpan.FromSeconds(Read("COORDINATION_CLUSTER_SECONDS") ?? 5);

    /// <summary>How long a history check is repeated with the next seed; zero for a single run.</summary>
    internal static TimeSpan HistoryDuration { get; } = TimeSpan.FromSeconds(Read("COORDINATION_HISTORY_SECONDS") ?? 0);

    /// <summary>The maximum duration of a fault in a history check.</summary>
    internal static TimeSpan MaxFault { get; } = TimeSpan.FromSeconds(Read("COORDINATION_HISTORY_FAULT_SECONDS") ?? 3);

    private static int? Read(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value
        ? int.Parse(value, CultureInfo.InvariantCulture)
        : null;
}
