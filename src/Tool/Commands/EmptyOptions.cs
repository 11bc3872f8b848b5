using System.CommandLine.Parsing;

namespace Coordination.Tool.Commands;

/// <summary>Finds an option whose value is empty, as after an unset variable of a script.</summary>
internal static class EmptyOptions
{
    /// <returns>Null if the command and its parents have no such option.</returns>
    public static string? Describe(CommandResult command)
    {
        var empty = command.Children.OfType<OptionResult>()
            .FirstOrDefault(static option => option.Tokens.Any(static token => token.Value.Length == 0));
        if (empty is not null)
            return $"{empty.Option.Name} is empty. Give it a value, or remove it";
        return command.Parent is CommandResult parent ? Describe(parent) : null;
    }
}
