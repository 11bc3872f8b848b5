using System.Text.RegularExpressions;

namespace Coordination.WebConsole.Tests.Support;

/// <summary><c>coordination console</c> on a free port, in a working folder without its files.</summary>
public sealed class ToolProcess : IAsyncDisposable
{
    private readonly ChildProcess _process;

    public ToolProcess(string[] arguments)
    {
        var startInfo = BuiltProgram.StartInfo("src/Tool", "coordination");
        string[] port = arguments.Contains("--http-port") ? [] : ["--http-port", "0"];
        foreach (string argument in (string[])["console", .. port, .. arguments])
            startInfo.ArgumentList.Add(argument);
        startInfo.WorkingDirectory = Path.GetTempPath();
        _process = new ChildProcess(startInfo);
    }

    public string Output => _process.Output;

    public async Task<Uri> ReadUrlAsync() => new(await ReadAsync(@"is at (\S+)"));

    public Task<string> ReadPasswordAsync() => ReadAsync(@"log in as operator: (\w+)");

    public void Interrupt() => _process.Terminate();

    public Task<int> WaitForExitAsync() => _process.WaitForExitAsync(Wait.Timeout);

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<string> ReadAsync(string pattern)
    {
        await Wait.UntilAsync(() => Regex.IsMatch(Output, pattern) || _process.HasExited, () => Output);
        Assert.Matches(pattern, Output);
        return Regex.Match(Output, pattern).Groups[1].Value;
    }
}
