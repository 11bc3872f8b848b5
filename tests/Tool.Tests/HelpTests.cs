using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Tool.Tests;

/// <summary>The help of the program, and the page of the reference that is generated from it.</summary>
public sealed partial class HelpTests
{
    private const string Introduction = """
        # Commands and their options

        This page is generated from `coordination COMMAND --help`. [The command-line tool](cli.md) has examples, the exit codes, and
        [the options for connecting](cli.md#connecting), which all commands accept. `serve` has [the options of a silo](options.md).

        """;

    [Fact]
    public async Task Help_lists_the_commands_in_groups_and_then_the_options()
    {
        var sections = await ReadHelpAsync();

        Assert.Equal(["top", "sessions", "end-session", "restrict"], sections["Find and stop a client"].Select(NameOf));
        Assert.All(sections.SkipLast(1), static group => Assert.InRange(group.Value.Count, 1, 8));
        Assert.Contains("--servers <SERVERS>", sections.Last().Value.Select(NameOf));
    }

    /// <summary>With COORDINATION_REWRITE_CASES=1, it writes the page instead.</summary>
    [Fact]
    [Trait("Length", "long")]
    public async Task Reference_has_every_option_of_every_command()
    {
        var groups = await ReadHelpAsync();
        var common = groups.Last().Value.Select(static row => row.Meaning).ToHashSet();
        var page = new StringBuilder(Introduction);
        foreach (var (title, commands) in groups.SkipLast(1))
        {
            page.Append($"\n## {title}\n");
            foreach (var command in commands.Where(static command => command.Name != "serve"))
                await AppendAsync(page, common, [command.Name], command.Meaning);
        }

        string file = Path.Combine(RepositoryRoot.Path, "docs", "reference", "commands.md");
        if (Environment.GetEnvironmentVariable("COORDINATION_REWRITE_CASES") == "1")
            await File.WriteAllTextAsync(file, page.ToString());
        Assert.Equal(page.ToString(), await File.ReadAllTextAsync(file));
    }

    private static string NameOf(Row row) => row.Name;

    private static string Cell(string text) => text.Replace("|", "\\|");

    private static string Prose(string text) => Markup().Replace(text, "\\$0");

    private static async Task AppendAsync(StringBuilder page, HashSet<string> common, string[] command, string description)
    {
        var sections = await ReadHelpAsync(command);
        if (sections.TryGetValue("Commands", out var inner))
        {
            foreach (var row in inner)
                await AppendAsync(page, common, [.. command, row.Name.Split(' ')[0]], row.Meaning);
            return;
        }
        page.Append($"\n### {string.Join(' ', command)}\n\n{Prose(DefaultOfArgument().Replace(description, ""))}\n");
        Row[] rows =
            [.. sections.GetValueOrDefault("Arguments") ?? [], .. sections["Options"].Where(row => !common.Contains(row.Meaning))];
        if (rows.Length > 0)
            page.Append("\n| argument or option | meaning |\n|---|---|\n");
        foreach (var row in rows)
            page.Append($"| `{Cell(row.Name)}` | {Cell(Prose(row.Meaning))} |\n");
    }

    private static async Task<OrderedDictionary<string, List<Row>>> ReadHelpAsync(params string[] command)
    {
        var run = await ToolRun.RunAsync("", [.. command, "--help"]);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        OrderedDictionary<string, List<Row>> sections = [];
        foreach (string line in run.Text.ReplaceLineEndings("\n").Split('\n'))
        {
            if (line is [not ' ', .., ':'])
                sections[line[..^1]] = [];
            else if (Columns().Match(line) is { Success: true } match)
                sections.Last().Value.Add(new Row(match.Groups[1].Value, match.Groups[2].Value.Trim()));
        }
        return sections;
    }

    [GeneratedRegex(@"^  (\S.*?)(?:  +(.*))?$")]
    private static partial Regex Columns();

    [GeneratedRegex(@"[*<\\]")]
    private static partial Regex Markup();

    [GeneratedRegex(@" \[default: .*\]$")]
    private static partial Regex DefaultOfArgument();

    private sealed record Row(string Name, string Meaning);
}
