using System.Security.Cryptography;
using System.Text.Json;

namespace Coordination.Client.Recipes;

/// <summary>The data of an ephemeral child of a job: what running instances have found in its entry.</summary>
/// <param name="Entry">The key of the entry, with its section.</param>
/// <param name="Error">Why the entry is invalid; null if it is valid.</param>
/// <param name="Warnings">What probably has another effect than its author expects.</param>
internal sealed record EntryProblem(string Entry, string? Error, IReadOnlyList<string> Warnings)
{
    internal const string NamePrefix = "entry-problem-";

    /// <summary>How many problems of one job a reader takes. There are several only while instances or sections differ.</summary>
    internal const int MaxPerJob = 10;

    private const int MaxWarnings = 10;
    private const int MaxLength = 1000;
    private const int MaxBytes = 100_000;
    private const int HashBytes = 8;

    /// <returns>Null if there is no problem.</returns>
    internal static EntryProblem? Of(string entry, string? error, IEnumerable<string> warnings)
    {
        List<string> kept = [.. warnings.Take(MaxWarnings).Select(Shorten)];
        return error is null && kept.Count == 0 ? null : new(Shorten(entry), error is null ? null : Shorten(error), kept);
    }

    internal static bool IsName(string name) => name.StartsWith(NamePrefix, StringComparison.Ordinal);

    /// <returns>Null if the data is something else.</returns>
    internal static EntryProblem? TryParse(ReadOnlySpan<byte> data) =>
        data.Length <= MaxBytes && SchedulingJson.TryParse(data, SchedulingJson.Default.EntryProblem) is { } problem
            ? Of(problem.Entry, problem.Error, problem.Warnings.OfType<string>())
            : null;

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, SchedulingJson.Default.EntryProblem);

    internal string ToName() => NamePrefix + Convert.ToHexStringLower(SHA256.HashData(ToBytes()), 0, HashBytes);

    // The end of a message has the cause, after the value that it quotes.
    private static string Shorten(string text) =>
        text.Length <= MaxLength ? text : $"{text[..(MaxLength / 2 - 3)]}...{text[^(MaxLength / 2)..]}";
}
