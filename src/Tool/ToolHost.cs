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

    public Stream OpenStandardInput() => Input ?? Console.OpenStandardInput();
}
