namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>A silo process with only the given arguments.</summary>
internal sealed class SiloCommand : IAsyncDisposable
{
    private readonly ChildProcess _process;

    private SiloCommand(ChildProcess process) => _process = process;

    public int ProcessId => _process.Process.Id;

    public static SiloCommand Start(
        IEnumerable<string> arguments, string? workingDirectory = null,
        IReadOnlyDictionary<string, string>? environment = null)
    {
        var startInfo = SiloExecutable.StartInfo();
        foreach (string argument in arguments)
            startInfo.ArgumentList.Add(argument);
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            startInfo.Environment[name] = value;
        if (workingDirectory is not null)
            startInfo.WorkingDirectory = workingDirectory;
        return new SiloCommand(new ChildProcess(startInfo));
    }

    /// <summary>Starts a silo that must fail to start with one line.</summary>
    /// <returns>The one line on its standard error.</returns>
    public static async Task<string> ExpectRejectionAsync(IEnumerable<string> arguments, string? workingDirectory = null)
    {
        await using var command = Start(arguments, workingDirectory);
        var (exitCode, output, error) = await command.WaitAsync();
        Assert.True(exitCode is > 0 and < 128, $"exit code {exitCode}: {error}");
        Assert.Empty(output);
        string line = Assert.Single(error.TrimEnd('\n').Split('\n'));
        Assert.StartsWith("coordination: ", line);
        Assert.DoesNotContain("Exception", line);
        Assert.DoesNotContain("   at ", line);
        return line;
    }

    /// <summary>Waits for the exit of the process.</summary>
    public async Task<(int ExitCode, string Output, string Error)> WaitAsync()
    {
        int exitCode = await _process.WaitForExitAsync(TimeSpan.FromSeconds(60));
        return (exitCode, _process.StandardOutput, _process.StandardError);
    }

    public void Terminate() => _process.Terminate();

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
