using System.Text.RegularExpressions;
using DiffPlex;
using DiffPlex.Chunkers;

namespace Coordination.WebConsole.Changing;

/// <summary>Marks the words that differ between removed lines and the lines that replace them.</summary>
internal static partial class WordDiff
{
    // The time of a comparison grows with the square of the words. Lines beyond this limit of one diff get no marks.
    private const int MaxWords = 4000;

    public static void Mark(List<DiffLine> lines)
    {
        int budget = MaxWords;
        for (int next = 0; next < lines.Count; next++)
        {
            List<int> removed = [], added = [];
            for (; next < lines.Count && lines[next].Kind != DiffKind.Same; next++)
            {
                if (lines[next].Kind != DiffKind.Omitted)
                    (lines[next].Kind == DiffKind.Removed ? removed : added).Add(next);
            }
            if (removed.Count == 0 || added.Count == 0)
                continue;
            List<Word> old = [.. Split(lines, removed).Take(budget + 1)], now = [.. Split(lines, added).Take(budget + 1)];
            if (old.Count + now.Count > budget)
                continue;
            budget -= old.Count + now.Count;
            Compare(lines, old, now);
        }
    }

    private static IEnumerable<Word> Split(List<DiffLine> lines, List<int> numbers) => numbers.SelectMany(number =>
        WordPattern().Matches(lines[number].Text).Select(match => new Word(number, match.Index, match.Value)));

    private static void Compare(List<DiffLine> lines, List<Word> old, List<Word> now)
    {
        // No word contains a line break.
        var chunker = new CustomFunctionChunker(static text => text.Split('\n'));
        var blocks = Differ.Instance.CreateDiffs(Join(old), Join(now), false, false, chunker).DiffBlocks;
        List<Word> removed = [.. blocks.SelectMany(block => old.GetRange(block.DeleteStartA, block.DeleteCountA))];
        // Lines that share only spaces have nothing in common, and marking all their words would not help.
        if (removed.Count(IsVisible) == old.Count(IsVisible))
            return;
        var added = blocks.SelectMany(block => now.GetRange(block.InsertStartB, block.InsertCountB));
        foreach (var words in removed.Concat(added).GroupBy(static word => word.Line))
            lines[words.Key] = lines[words.Key] with { Marks = Merge(words, lines[words.Key].Text) };

        static string Join(List<Word> words) => string.Join('\n', words.Select(static word => word.Text));

        static bool IsVisible(Word word) => !string.IsNullOrWhiteSpace(word.Text);
    }

    // Changed words with at most a space between them get one mark.
    private static List<Range> Merge(IEnumerable<Word> words, string line)
    {
        var marks = new List<Range>();
        foreach (var word in words)
        {
            int end = word.Start + word.Text.Length;
            if (marks is [.., var last] && line[last.End..word.Start] is "" or " ")
                marks[^1] = last.Start..end;
            else
                marks.Add(word.Start..end);
        }
        return marks;
    }

    [GeneratedRegex(@"\w+|\s+|[\uD800-\uDBFF][\uDC00-\uDFFF]|.")]
    private static partial Regex WordPattern();

    private readonly record struct Word(int Line, int Start, string Text);
}
