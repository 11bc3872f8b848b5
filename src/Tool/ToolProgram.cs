using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Coordination.Tool.Commands;
using Coordination.Tool.Commands.Locking;
using Coordination.Tool.Commands.Migrating;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool;

/// <summary>Parses the command line and runs the command.</summary>
internal static class ToolProgram
{
    // An argument that begins with '@' is data, not the name of a file with arguments.
    // The parser would also split 'ls -la', where -a does not exist and so becomes a path: see Split.
    private static readonly ParserConfiguration s_parsing = new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    // The signals are handled by each command's scope.
    private static readonly InvocationConfiguration s_invocation =
        new() { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is [ServeCommand.Name, ..])
            return ServeCommand.Run(arguments[1..]);
        if (arguments is ["migrate", MigrateFollowCommand.Name, [not '-', ..] servers, ..])
            return await MigrateFollowCommand.RunAsync(servers, arguments[3..]);
        if (arguments is [] or ["help", ..] or ["/?" or "/h"])
            arguments = [.. arguments.Skip(1), "--help"];
        var root = CommandGroup.Create(arguments[0]) is { } named ? CreateRoot([named]) : CreateRoot();
        var result = root.Parse(arguments, s_parsing);
        if (Split(result.CommandResult.Command, arguments) is { } split)
            result = root.Parse(split, s_parsing);
        if ((EmptyOptions.Describe(result.CommandResult) ?? DescribeError(result)) is { } message)
        {
            Messages.Error(Secrets.HideInError(message, result));
            Messages.Hint($"Try '{CommandPath(result.CommandResult)} --help'.");
            return ExitCode.Usage;
        }
        if (result.Action is HelpAction && result.CommandResult.Command == root)
        {
            RootHelp.Write(root);
            return ExitCode.Success;
        }
        if (result.Action is HelpAction)
        {
            await result.InvokeAsync(s_invocation);
            JsonHelp.Write(CommandPath(result.CommandResult));
            if (!MayBeData(result.CommandResult))
                return ExitCode.Success;
            Messages.Error("nothing was done. If the option for the help is data, or belongs to the program, put -- before it");
            return ExitCode.Usage;
        }
        return await result.InvokeAsync(s_invocation);
    }

    /// <summary>Creates all commands.</summary>
    public static RootCommand CreateRoot() => CreateRoot([.. CommandGroup.All.SelectMany(static group => group.CreateCommands())]);

    /// <summary>Creates the root with some commands, and with the options of all commands.</summary>
    public static RootCommand CreateRoot(Command[] commands)
    {
        var root = new RootCommand("Reads and changes the znodes of a Coordination or Apache ZooKeeper server.");
        foreach (var command in commands)
            root.Subcommands.Add(command);
        // These are paths of znodes.
        var help = root.Options.OfType<HelpOption>().Single();
        help.Aliases.Remove("/h");
        help.Aliases.Remove("/?");
        ConnectionOptions.AddTo(root);
        root.Options.Add(OutputFormat.Option);
        return root;
    }

    private static string? DescribeError(ParseResult result)
    {
        bool hasError =
            result.Action is ParseErrorAction || (result.Errors.Count > 0 && result.Action is null or { Terminating: false });
        if (!hasError)
            return null;
        return result.CommandResult.Command is RootCommand && result.UnmatchedTokens is [[not '-', ..] name, ..]
            ? UnknownCommand.Describe(name)
            // The last one is the most specific.
            : result.Errors[^1].Message;
    }

    /// <summary>Whether a path is followed by any text, as in <c>set /a "$value"</c>. The help is no success then.</summary>
    private static bool MayBeData(CommandResult result) => result.Tokens.Count > 0
        && result.Command.Arguments.Any(static argument => argument.Name is DataInput.DataArgument or HoldCommand.ProgramArgument);

    /// <summary>Splits flags that were written together, such as <c>-il</c>, if the command has all of them. Null if there are
    /// none.</summary>
    private static string[]? Split(Command command, string[] arguments)
    {
        string[] flags = [.. command.Options.Where(static option => option.ValueType == typeof(bool)).SelectMany(static option => option.Aliases)];
        int end = Array.IndexOf(arguments, "--") is var dashes and >= 0 ? dashes : arguments.Length;
        string[] split =
        [
            .. arguments[..end].SelectMany(argument =>
                argument is ['-', not '-', _, ..] && argument.Skip(1).All(letter => flags.Contains($"-{letter}"))
                    ? argument.Skip(1).Select(static letter => $"-{letter}") : [argument]),
            .. arguments[end..],
        ];
        return split.Length == arguments.Length ? null : split;
    }

    private static string CommandPath(CommandResult result) =>
        result.Parent is CommandResult parent
            ? $"{CommandPath(parent)} {result.Command.Name}"
            : "coordination";
}
