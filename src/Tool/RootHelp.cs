using System.CommandLine;
using Coordination.Tool.Commands;

namespace Coordination.Tool;

/// <summary>The help of the whole program, which lists the commands by task. The library prints that of a single command.</summary>
internal static class RootHelp
{
    public static void Write(RootCommand root)
    {
        List<string> lines = [root.Description!, "", "Usage: coordination COMMAND [options]"];
        foreach (var group in CommandGroup.All)
        {
            lines.Add("");
            lines.Add($"{group.Title}:");
            lines.AddRange(group.CreateCommands().Where(static command => !command.Hidden)
                .Select(static command => $"  {command.Name,-14}{command.Description}"));
        }
        lines.Add("");
        lines.Add("Options of all commands:");
        lines.AddRange(root.Options.Select(static option => $"  {Syntax(option),-28}{option.Description}"));
        lines.Add("");
        lines.Add("'coordination COMMAND --help' lists the arguments, the options and the JSON output of a command.");
        foreach (string line in lines)
            Console.WriteLine(line);
    }

    private static string Syntax(Option option)
    {
        string names = string.Join(", ", option.Aliases.Append(option.Name));
        return option.HelpName is null ? names : $"{names} <{option.HelpName}>";
    }
}
