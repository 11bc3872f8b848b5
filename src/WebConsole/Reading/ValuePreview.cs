using System.Text;
using Coordination.Inspection.Formats;

namespace Coordination.WebConsole.Reading;

/// <summary>The beginning of a znode's data, in one line.</summary>
/// <param name="Text">The text; for binary data, the first bytes in hexadecimal.</param>
/// <param name="Format">The format from which the text was decoded; null if the data is this text.</param>
public sealed record ValuePreview(string Text, string? Format)
{
    private const int MaxCharacters = 120;
    private const int MaxBytes = 12;

    // A narrow column shows only the first few dozen characters.
    private const int CharactersBeforeMatch = 12;

    // Indented data needs more bytes than the preview has characters.
    private const int MaxExamined = 4096;

    /// <summary>The part of a line in which a search has found its text.</summary>
    internal static ValuePreview Around(string text, string line)
    {
        int start = Math.Max(0, line.IndexOf(text, StringComparison.OrdinalIgnoreCase) - CharactersBeforeMatch);
        if (start > 0 && char.IsLowSurrogate(line[start]))
            start--;
        return Of(Encoding.UTF8.GetBytes(start == 0 ? line : $"…{line.AsSpan(start)}"));
    }

    internal static ValuePreview Of(ReadOnlySpan<byte> data)
    {
        var decoded = DecodedData.Of(data, MaxExamined);
        var content = decoded?.Content ?? data;
        if (!DataView.IsText(content))
        {
            string bytes = string.Join(' ', content[..Math.Min(content.Length, MaxBytes)].ToArray().Select(static b => $"{b:x2}"));
            return new ValuePreview(content.Length > MaxBytes ? bytes + " …" : bytes, decoded?.Format ?? "bytes");
        }
        string[] words = Encoding.UTF8.GetString(content[..Math.Min(content.Length, MaxExamined)])
            .Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        string line = string.Join(' ', words), start = string.Concat(line.EnumerateRunes().Take(MaxCharacters));
        return new ValuePreview(start.Length < line.Length || content.Length > MaxExamined ? start + "…" : start, decoded?.Format);
    }
}
