using System.Globalization;

namespace Coordination.Compatibility.Tests.Differential;

/// <summary>The settings in the environment.</summary>
/// <param name="FirstSeed">The seed of the first sequence. Later sequences have the next seeds.</param>
/// <param name="Duration">How long sequences are run; null for a single sequence.</param>
internal sealed record DifferentialSettings(int FirstSeed, TimeSpan? Duration)
{
    public const string SecondsVariable = "COORDINATION_DIFFERENTIAL_SECONDS";
    public const string SeedVariable = "COORDINATION_DIFFERENTIAL_SEED";

    // Together with the start of both servers, this takes less than a minute.
    private static readonly TimeSpan s_defaultDuration = TimeSpan.FromSeconds(30);

    /// <summary>By default, the same seeds are used each time, so that results are comparable. With a duration, the seeds are
    /// random. With only a seed, there is a single sequence.</summary>
    public static DifferentialSettings FromEnvironment()
    {
        int? seconds = Number(SecondsVariable);
        int? seed = Number(SeedVariable);
        return new DifferentialSettings(
            seed ?? (seconds is null ? 1 : Random.Shared.Next(1_000_000_000)),
            seconds is { } given ? TimeSpan.FromSeconds(given) : seed is null ? s_defaultDuration : null);
    }

    private static int? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
