using System.Text.RegularExpressions;

namespace Coordination.Testing;

/// <summary>Reads the output of <c>coordination --help</c>.</summary>
public static partial class ToolHelp
{
    private static readonly Lazy<Task<List<CommandHelp>>> s_commands = new(ReadAllAsync);

    /// <summary>Reads the help of every command and subcommand in the order of the help, except that of <c>serve</c>.</summary>
    public static Task<List<CommandHelp>> ReadCommandsAsync() => s_commands.Value;

    /// <summary>Reads the sections of a command's help by their titles. Without a command, it reads the program's help.</summary>
    public static async Task<OrderedDictionary<string, List<HelpRow>>> ReadSectionsAsync(params string[] command)
    {
        var run = await ToolRun.RunAsync("", [.. command, "--help"]);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        OrderedDictionary<string, List<HelpRow>> sections = [];
        foreach (string line in run.Text.ReplaceLineEndings("\n").Split('\n'))
        {
            if (line is [not ' ', .., ':'])
                sections[line[..^1]] = [];
            else if (Columns().Match(line) is { Success: true } match)
                sections.Last().Value.Add(new HelpRow(match.Groups[1].Value, match.Groups[2].Value.Trim()));
        }
        return sections;
    }

    private static async Task<List<CommandHelp>> ReadAllAsync()
    {
        var groups = await ReadSectionsAsync();
        var common = groups.Last().Value.Select(static row => row.Meaning).ToHashSet();
        List<CommandHelp> commands = [];
        foreach (var row in groups.SkipLast(1).SelectMany(static group => group.Value).Where(static each => each.Name != "serve"))
            await AddAsync(commands, common, [row.Name]);
        return commands;
    }

    private static async Task AddAsync(List<CommandHelp> commands, HashSet<string> common, string[] command)
    {
        var sections = await ReadSectionsAsync(command);
        if (sections.TryGetValue("Commands", out var inner))
        {
            foreach (var subcommand in inner)
                await AddAsync(commands, common, [.. command, subcommand.Name.Split(' ')[0]]);
            return;
        }
        List<HelpRow> arguments = sections.GetValueOrDefault("Arguments") ?? [];
        List<HelpRow> options = [.. sections["Options"].Where(row => !common.Contains(row.Meaning))];
        List<HelpRow> lines = sections.GetValueOrDefault("JSON output") ?? [];
        string json = string.Join(' ', lines.Select(static line => line.Name));
        commands.Add(new CommandHelp(command, sections["Description"][0].Name, arguments, options, json));
    }

    [GeneratedRegex(@"^  (\S.*?)(?:  +(.*))?$")]
    private static partial Regex Columns();
}

/// <summary>A line of the help, such as an option with its meaning.</summary>
public sealed record HelpRow(string Name, string Meaning);

/// <summary>The help of a command, without the options of all commands. Json is empty if it has no such output.</summary>
public sealed record CommandHelp(string[] Command, string Description, List<HelpRow> Arguments, List<HelpRow> Options, string Json);
