using System.CommandLine;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Shell;

/// <summary><c>completion</c>: the completion script of a shell; and <c>complete</c>, which the scripts run.</summary>
internal static class CompletionCommand
{
    private const string Shells = "bash, zsh, fish or powershell";

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = Shells };
        shell.CompletionSources.Add([.. CompletionScripts.All.Keys]);
        shell.Validators.Add(static result =>
        {
            if (result.Tokens is [var name] && !CompletionScripts.All.ContainsKey(name.Value))
                result.AddError($"SHELL is {Shells}, not '{name.Value}'.");
        });
        var command = new Command("completion", "Print the completion script of a shell.") { shell };
        CommandScope.SetAction(command, async scope =>
        {
            await using var output = StandardOutput.OpenText();
            output.WriteLine(CompletionScripts.All[scope.Arguments.GetValue(shell)!]);
        });
        return command;
    }

    public static Command CreateComplete()
    {
        var line = new Argument<string>("LINE") { Description = "the command line up to the cursor" };
        var command = new Command("complete", "Print what the last word of a command line can become.") { line };
        command.Hidden = true;
        CommandScope.SetAction(command, async scope =>
        {
            var words = CommandLineText.ParseIncomplete(scope.Arguments.GetValue(line)!);
            var completer = new Completer(ToolProgram.CreateRoot());
            // The first word is the name of the program.
            if (words.Count < 2 || await completer.CompleteAsync(words[1..], scope.CancellationToken) is not { } candidates)
                return ExitCode.Failure;
            using var output = StandardOutput.OpenText();
            foreach (string candidate in candidates)
                output.WriteLine(candidate);
            return ExitCode.Success;
        });
        return command;
    }
}
