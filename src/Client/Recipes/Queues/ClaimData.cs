using System.Globalization;
using System.Text;

namespace Coordination.Client.Recipes;

/// <summary>The data of a claim: a random id, and the seconds of the consumer's time limit if it has one.</summary>
internal static class ClaimData
{
    private const int IdLength = 36;

    /// <summary>The age from which a claim counts as hanging, unless its time limit is longer.</summary>
    internal static TimeSpan HangsAfter { get; } = TimeSpan.FromMinutes(5);

    internal static byte[] Create(TimeSpan? timeLimit) => Encoding.ASCII.GetBytes(timeLimit is { } limit
        ? FormattableString.Invariant($"{Guid.NewGuid():d} {Math.Ceiling(limit.TotalSeconds)}")
        : $"{Guid.NewGuid():d}");

    /// <returns>Zero if the claim has no time limit.</returns>
    internal static TimeSpan TimeLimitOf(ReadOnlySpan<byte> data) => data.Length > IdLength && data[IdLength] == ' '
        && int.TryParse(data[(IdLength + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out int seconds)
            ? TimeSpan.FromSeconds(seconds)
            : TimeSpan.Zero;
}
