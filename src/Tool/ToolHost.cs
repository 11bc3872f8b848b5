using Coordination.Tool.Commands;

namespace Coordination.Tool;

/// <summary>The standard streams and the variables of a command. Tests replace them, to run commands without starting a process
/// for each.</summary>
/// <remarks>Commands that need a terminal, read a script or start programs use the process directly.</remarks>
internal sealed record ToolHost(Stream? Input, Stream? Output, TextWriter? Errors, Func<string, string?> ReadVariable)
{
    public static ToolHost Current { get; private set; } = new(null, null, null, Environment.GetEnvironmentVariable);

    public TextWriter Error => Errors ?? Console.Error;

    public bool IsInputRedirected => Input is not null || Console.IsInputRedirected;

    public bool IsOutputRedirected => Output is not null || Console.IsOutputRedirected;

    public bool IsErrorRedirected => Errors is not null || Console.IsErrorRedirected;

    /// <summary>Runs one command at a time with other streams and variables.</summary>
    public static Task<int> RunAsync(
        string[] arguments, Stream input, Stream output, TextWriter errors, Func<string, string?> readVariable)
    {
        Current = new ToolHost(input, output, errors, readVariable);
        return ToolProgram.RunAsync(arguments);
    }

    /// <exception cref="ToolException">A script is read from there. Its reader has already taken an unknown part.</exception>
    public Stream OpenStandardInput() => Input ?? (ScriptInput.LineNumber == 0
        ? Console.OpenStandardInput()
        : throw new ToolException(ExitCode.Usage, "standard input has the script, so name a file instead of -"));
}
