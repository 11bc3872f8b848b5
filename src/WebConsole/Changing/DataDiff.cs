using System.Text;
using Coordination.Inspection.Formats;
using Coordination.WebConsole.Reading;
using DiffPlex;
using DiffPlex.Chunkers;

namespace Coordination.WebConsole.Changing;

public enum DiffKind
{
    Same,
    Removed,
    Added,

    /// <summary>Stands for text that is not shown.</summary>
    Omitted,

    /// <summary>Names the format from which the text was decoded.</summary>
    Format,
}

public sealed record DiffLine(DiffKind Kind, string Text)
{
    /// <summary>The changed words in <see cref="Text"/>, in order; empty if the line has no similar counterpart.</summary>
    public IReadOnlyList<Range> Marks { get; init; } = [];
}

/// <summary>Compares two values line by line, within a limited time and length.</summary>
internal static class DataDiff
{
    private const int ContextLines = 3;
    private const int ContextCharacters = 200;
    private const int MaxLineLength = 1000;

    // The time of a comparison grows with the square of the lines.
    private const int MaxComparedLines = 2000;

    /// <summary>Compares the content of known formats, such as queue items, and other data as it is stored.</summary>
    public static List<DiffLine> Of(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int maxLines)
    {
        DecodedData? old = DecodedData.Of(before), now = DecodedData.Of(after);
        ReadOnlySpan<byte> oldContent = old?.Content ?? before, newContent = now?.Content ?? after;
        // Decoding leaves out details, which can be the only difference.
        if ((old is null && now is null) || oldContent.SequenceEqual(newContent))
            return OfStored(before, after, maxLines);
        string oldName = old is null ? "not encoded" : DataView.NameOf(old);
        string newName = now is null ? "not encoded" : DataView.NameOf(now);
        string format = before.IsEmpty ? newName : after.IsEmpty || oldName == newName ? oldName : $"{oldName}; then {newName}";
        return [new DiffLine(DiffKind.Format, format), .. OfStored(oldContent, newContent, maxLines)];
    }

    /// <summary>Compares data without decoding it, as the review of a change must.</summary>
    public static List<DiffLine> OfStored(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, int maxLines)
    {
        bool isText = DataView.IsText(before) && DataView.IsText(after);
        string old = isText ? Encoding.UTF8.GetString(before) : EditableData.HexLines(before);
        string now = isText ? Encoding.UTF8.GetString(after) : EditableData.HexLines(after);
        // A carriage return is shown only if it may be the difference.
        if (old.Contains("\r\n", StringComparison.Ordinal) && HasOnlyWindowsLineEnds(old) && HasOnlyWindowsLineEnds(now))
            (old, now) = (old.Replace("\r\n", "\n", StringComparison.Ordinal), now.Replace("\r\n", "\n", StringComparison.Ordinal));
        var (start, end) = FindEqualEnds(old, now);
        var lines = new List<DiffLine>();
        if (start > 0)
            lines.Add(new DiffLine(DiffKind.Omitted, $"{start:N0} equal characters"));
        Compare(old[start..^end], now[start..^end], maxLines, lines);
        // The empty line after the last line break.
        if (lines is [.., { Kind: DiffKind.Same, Text: "" }])
            lines.RemoveAt(lines.Count - 1);
        if (end > 0)
            lines.Add(new DiffLine(DiffKind.Omitted, $"{end:N0} equal characters"));
        WordDiff.Mark(lines);
        return lines;
    }

    private static bool HasOnlyWindowsLineEnds(string text) => text.AsSpan().Count('\n') == text.AsSpan().Count("\r\n");

    // The lengths of the equal beginning and the equal end, without some context, which is whole lines if they are short.
    private static (int Start, int End) FindEqualEnds(string old, string now)
    {
        int start = old.AsSpan().CommonPrefixLength(now);
        int end = 0;
        while (end < Math.Min(old.Length, now.Length) - start && old[^(end + 1)] == now[^(end + 1)])
            end++;
        start = Math.Max(0, start - ContextCharacters);
        end = Math.Max(0, end - ContextCharacters);
        if (start > 0)
            start += old.AsSpan(start, ContextCharacters).IndexOf('\n') + 1;
        if (end > 0 && old.AsSpan(old.Length - end - ContextCharacters, ContextCharacters).LastIndexOf('\n') is >= 0 and var last)
            end += ContextCharacters - last;
        return (start, end);
    }

    private static void Compare(string old, string now, int maxLines, List<DiffLine> lines)
    {
        string[] oldLines = Split(old), newLines = Split(now);
        var blocks = Math.Max(oldLines.Length, newLines.Length) > MaxComparedLines
            ? [new(0, oldLines.Length, 0, newLines.Length)]
            : Differ.Instance.CreateDiffs(old, now, false, false, new CustomFunctionChunker(Split)).DiffBlocks;
        int position = 0;
        foreach (var block in blocks)
        {
            if (lines.Count >= maxLines)
            {
                lines.Add(new DiffLine(DiffKind.Omitted, "further differences"));
                return;
            }
            AddEqual(oldLines.AsSpan(position..block.DeleteStartA), lines);
            Add(DiffKind.Removed, oldLines.AsSpan(block.DeleteStartA, block.DeleteCountA), maxLines / 2, lines);
            Add(DiffKind.Added, newLines.AsSpan(block.InsertStartB, block.InsertCountB), maxLines / 2, lines);
            position = block.DeleteStartA + block.DeleteCountA;
        }
        AddEqual(oldLines.AsSpan(position), lines);
    }

    private static string[] Split(string text) => text.Length == 0 ? [] : text.Split('\n');

    private static void AddEqual(ReadOnlySpan<string> equal, List<DiffLine> lines)
    {
        if (equal.Length <= 2 * ContextLines + 1)
        {
            Add(DiffKind.Same, equal, equal.Length, lines);
            return;
        }
        Add(DiffKind.Same, equal[..ContextLines], ContextLines, lines);
        lines.Add(new DiffLine(DiffKind.Omitted, $"{equal.Length - 2 * ContextLines:N0} equal lines"));
        Add(DiffKind.Same, equal[^ContextLines..], ContextLines, lines);
    }

    private static void Add(DiffKind kind, ReadOnlySpan<string> texts, int max, List<DiffLine> lines)
    {
        foreach (string text in texts[..Math.Min(max, texts.Length)])
        {
            lines.Add(new DiffLine(kind, Printable.Lines(text[..Math.Min(text.Length, MaxLineLength)])));
            if (text.Length > MaxLineLength)
                lines.Add(new DiffLine(DiffKind.Omitted, $"{text.Length - MaxLineLength:N0} more characters in this line"));
        }
        if (texts.Length > max)
            lines.Add(new DiffLine(DiffKind.Omitted, $"{texts.Length - max:N0} more lines"));
    }
}
