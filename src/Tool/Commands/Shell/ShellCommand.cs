using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.InteropServices;
using Coordination.Tool.Commands.Programs;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Shell;

/// <summary><c>shell</c>: reads commands from a terminal, or from standard input.</summary>
internal static class ShellCommand
{
    private const string Name = "shell";

    public static Command Create()
    {
        var command = new Command(Name, "Read commands from a prompt with history and completion, or from standard input.");
        command.SetAction((arguments, _) => RunAsync(arguments));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult arguments)
    {
        // The options of the shell apply to all of its commands.
        string[] options =
        [
            .. arguments.Tokens.Where(static token => token.Type != TokenType.Command).Select(static token => token.Value),
        ];
        CurrentZnode.Path = "/";
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
            return await RunScriptAsync(options);
        TerminalModes.Remember();
        await using var prompt = new ShellPrompt(new Completer(ToolProgram.CreateRoot()), options);
        return await RunAsync(options, prompt.ReadAsync, isScript: false);
    }

    private static async Task<int> RunScriptAsync(string[] options)
    {
        try
        {
            return await RunAsync(options, static () => Task.FromResult(ScriptInput.ReadLine()), isScript: true);
        }
        catch (ToolException unreadable)
        {
            Messages.Error(unreadable.Message);
            return unreadable.ExitCode;
        }
    }

    private static async Task<int> RunAsync(string[] options, Func<Task<string?>> read, bool isScript)
    {
        int exitCode = ExitCode.Success;
        int signal = 0;
        // The running command handles the signals. The later commands of a script may depend on it, so they do not run.
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => signal = ExitCode.Terminated);
        using var interrupted = isScript
            ? PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => signal = ExitCode.Interrupted) : null;
        while (signal == 0 && await read() is { } line)
        {
            var command = CommandLineText.Parse(line);
            if (command.Words is [] or [['#', ..], ..])
                continue;
            if (command.Words[0] is "exit" or "quit")
                break;
            exitCode = await RunLineAsync(options, command);
            // The later commands may depend on this one, as a deletion does on a copy.
            if (isScript && exitCode != ExitCode.Success)
            {
                Messages.Hint($"The script has stopped at line {ScriptInput.LineNumber}.");
                break;
            }
        }
        return signal == 0 ? exitCode : signal;
    }

    private static async Task<int> RunLineAsync(string[] options, CommandLineText command)
    {
        string name = command.Words[0];
        if ((name is Name or ServeCommand.Name ? $"'{name}' cannot be run in the shell" : command.Problem) is not { } problem)
            return await ToolProgram.RunAsync([.. options, .. name == "help" ? ["--help"] : command.Words]);
        Messages.Error(problem);
        return ExitCode.Usage;
    }
}
