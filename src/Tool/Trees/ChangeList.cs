using System.Globalization;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Commands;
using Coordination.Tool.Output;

namespace Coordination.Tool.Trees;

/// <summary>Prints changes without making them.</summary>
internal static class ChangeList
{
    private const int MaxLines = 20;
    private const int MaxLineLength = 2000;

    /// <summary>Prints the changes and the paths to delete, and returns their number.</summary>
    public static async Task<long> WriteAsync(CommandScope scope, IAsyncEnumerable<TreeChange> changes, IReadOnlyList<string> deleted)
    {
        long count = 0;
        changes = changes.Concat(deleted.Select(static path => new TreeChange(ChangeKind.Delete, path)).ToAsyncEnumerable());
        using var progress = new Progress("changes found");
        if (scope.IsJson)
        {
            using var json = JsonOutput.StartList();
            await foreach (var change in changes)
            {
                count++;
                json.Add(new ChangeJson(Name(change.Kind), change.Path, change.ChangesData, change.ChangesAcl));
            }
            json.Complete();
            return count;
        }
        await using var output = StandardOutput.OpenText();
        await foreach (var change in changes)
        {
            count++;
            Print(output, change);
            if (!StandardOutput.IsTerminal)
                progress.Add();
        }
        return count;
    }

    /// <summary>Prints the lines that differ, up to a limit.</summary>
    /// <remarks>Only what both have in common at the start and at the end is left out, because znodes are short.</remarks>
    public static void PrintDifference(TextWriter output, ReadOnlySpan<string> before, ReadOnlySpan<string> after)
    {
        int start = before.CommonPrefixLength(after);
        int end = 0;
        while (end < Math.Min(before.Length, after.Length) - start && before[^(end + 1)] == after[^(end + 1)])
            end++;
        PrintLines(output, '-', before[start..^end]);
        PrintLines(output, '+', after[start..^end]);
    }

    /// <summary>The lines of text, or a description of other data.</summary>
    public static string[] DataLines(ReadOnlyMemory<byte> data) =>
        data.IsEmpty ? []
        : ZnodeContent.TextOf(data.Span) is { } text ? text.Split('\n')
        : [string.Create(CultureInfo.InvariantCulture, $"binary data, {data.Length:N0} bytes")];

    private static void Print(TextWriter output, TreeChange change)
    {
        output.WriteLine($"{Name(change.Kind)} {Printable.Line(change.Path)}");
        if (change.ChangesData)
            PrintDifference(output, DataLines(change.Before?.Data ?? default), DataLines(change.After!.Data));
        if (change.ChangesAcl && (change.Before is not null || !change.After!.HasOpenAcl))
            PrintDifference(output, AclLines(change.Before), AclLines(change.After));
    }

    private static void PrintLines(TextWriter output, char sign, ReadOnlySpan<string> lines)
    {
        foreach (string line in lines[..Math.Min(lines.Length, MaxLines)])
            output.WriteLine($"  {sign} {Printable.Lines(Shorten(line))}");
        if (lines.Length > MaxLines)
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {sign} and {lines.Length - MaxLines:N0} more lines"));
    }

    // One value of compact JSON would otherwise hide the list that the user has to confirm.
    private static string Shorten(string line)
    {
        if (line.Length <= MaxLineLength)
            return line;
        int kept = char.IsLowSurrogate(line[MaxLineLength]) ? MaxLineLength - 1 : MaxLineLength;
        return string.Create(CultureInfo.InvariantCulture, $"{line[..kept]}... and {line.Length - kept:N0} more characters");
    }

    private static string[] AclLines(ZnodeContent? content) =>
        content is null ? [] : [.. content.Acl.Select(static entry => $"acl {AclText.Format(entry)}")];

    private static string Name(ChangeKind kind) => kind switch
    {
        ChangeKind.Create => "create",
        ChangeKind.Update => "update",
        _ => "delete",
    };
}
