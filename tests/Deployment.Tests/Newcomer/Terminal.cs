using System.Text.RegularExpressions;

namespace Coordination.Deployment.Tests.Newcomer;

/// <summary>A shell of the user, which begins in the clone. It keeps its folder and its variables between commands.</summary>
internal sealed partial class Terminal(BareMachine machine)
{
    // Each command has its own bash, which first repeats these lines.
    private string _settings = "";
    private ChildProcess? _server;

    /// <summary>What the command of <see cref="Start"/> has printed.</summary>
    public string Output => _server!.Output;

    /// <summary>Opens another terminal with the same folder and variables.</summary>
    public Terminal Duplicate() => new(machine) { _settings = _settings };

    /// <summary>Runs commands one after the other. Each must succeed.</summary>
    /// <returns>The output of the last one.</returns>
    public async Task<string> RunAsync(params string[] commands)
    {
        string output = "";
        foreach (string command in commands)
        {
            await machine.PrepareAsync(command);
            machine.Log($"$ {command}");
            output = await ExecuteAsync(command);
            if (Setting().IsMatch(command))
                _settings += $"{command}\n";
        }
        return output;
    }

    public Task SaveAsync(string file, string text) => ExecuteAsync($"cat >'{file}' <<'END_OF_FILE'\n{text}END_OF_FILE");

    /// <summary>Starts a command that runs until it is stopped.</summary>
    public void Start(string command)
    {
        Assert.True(_server?.Exit.IsCompleted ?? true, "the terminal is busy");
        machine.Log($"$ {command}");
        _server = machine.StartScript($"{_settings}echo \"process group $$\"\n{command}");
    }

    /// <summary>Waits until the started command prints a text, and fails if it ends.</summary>
    public async Task ExpectAsync(string text, TimeSpan? timeout = null)
    {
        await Wait.UntilAsync(
            () => _server!.Exit.IsCompleted || Output.Contains(text), timeout ?? Wait.Timeout,
            () => $"no \"{text}\" in:\n{Output}");
        Assert.False(_server!.Exit.IsCompleted, $"the command has ended:\n{Output}");
    }

    /// <summary>Presses Ctrl+C, after which the started command must end without an error.</summary>
    public async Task InterruptAsync() => Assert.True(await SignalAsync("INT") == 0, Output);

    public Task KillAsync() => SignalAsync("KILL");

    private async Task<int> SignalAsync(string signal)
    {
        machine.Log($"SIG{signal}");
        await ExecuteAsync($"kill -{signal} -- -{ProcessGroup().Match(Output).Groups[1].Value}");
        await Wait.UntilAsync(() => _server!.Exit.IsCompleted, () => $"the command still runs after SIG{signal}:\n{Output}");
        return await _server!.Exit;
    }

    private async Task<string> ExecuteAsync(string command)
    {
        var program = machine.StartScript(_settings + command);
        await Wait.UntilAsync(() => program.Exit.IsCompleted, BareMachine.Timeout, () => $"{command} hangs:\n{program.Output}");
        int exitCode = await program.Exit;
        Assert.True(exitCode == 0, $"{command} exited with {exitCode}:\n{program.Output}");
        return program.Output;
    }

    [GeneratedRegex(@"^(cd |export |\w+=)")]
    private static partial Regex Setting();

    [GeneratedRegex(@"^process group (\d+)$", RegexOptions.Multiline)]
    private static partial Regex ProcessGroup();
}
