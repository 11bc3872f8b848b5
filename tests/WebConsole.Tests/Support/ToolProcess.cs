using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Tests.Support;

/// <summary><c>coordination console</c> on a free port, in a working folder without its files.</summary>
public sealed class ToolProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly ProcessOutput _output = new();

    public ToolProcess(string[] arguments)
    {
        var startInfo = BuiltProgram.StartInfo("src/Tool", "coordination");
        string[] port = arguments.Contains("--http-port") ? [] : ["--http-port", "0"];
        foreach (string argument in (string[])["console", .. port, .. arguments])
            startInfo.ArgumentList.Add(argument);
        startInfo.WorkingDirectory = Path.GetTempPath();
        startInfo.RedirectStandardOutput = startInfo.RedirectStandardError = true;
        _process = new Process { StartInfo = startInfo };
        _output.Capture(_process);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => _output.All;

    public async Task<Uri> ReadUrlAsync() => new(await ReadAsync(@"is at (\S+)"));

    public Task<string> ReadPasswordAsync() => ReadAsync(@"log in as operator: (\w+)");

    public void Interrupt() => UnixSignal.Send(_process.Id, UnixSignal.Terminate);

    public async Task<int> WaitForExitAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Wait.Timeout);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await WaitForExitAsync();
        _process.Dispose();
    }

    private async Task<string> ReadAsync(string pattern)
    {
        await Wait.UntilAsync(() => Regex.IsMatch(Output, pattern) || _process.HasExited, () => Output);
        Assert.Matches(pattern, Output);
        return Regex.Match(Output, pattern).Groups[1].Value;
    }
}
