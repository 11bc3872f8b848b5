using System.Globalization;

namespace Coordination.Cluster.Tests.Crashes;

/// <summary>The settings in the environment.</summary>
internal static class CrashSettings
{
    /// <summary>The number of kills.</summary>
    internal static int Kills { get; } = Read("COORDINATION_CRASH_KILLS") ?? 5;

    /// <summary>The seed of all random choices. It does not determine the timing.</summary>
    internal static int Seed { get; } = Read("COORDINATION_CRASH_SEED") ?? Random.Shared.Next(1_000_000);

    private static int? Read(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value
        ? int.Parse(value, CultureInfo.InvariantCulture)
        : null;
}
