using System.ComponentModel;
using System.Diagnostics;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A process whose output and exit code a test reads. It is killed when it is disposed.</summary>
public sealed class RunningProgram : IAsyncDisposable
{
    private const string Packages = "kubernetes-helm";

    private readonly Process _process;
    private readonly ProcessOutput _output;

    /// <param name="start">The program.</param>
    /// <param name="output">Where the output is added; null for a new one.</param>
    public RunningProgram(ProcessStartInfo start, ProcessOutput? output = null)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = new Process { StartInfo = start };
        (_output = output ?? new ProcessOutput()).Capture(_process);
        try
        {
            _process.Start();
        }
        catch (Win32Exception e)
        {
            throw new MissingProgramException(start.FileName, Packages, e, "micromamba install -c conda-forge");
        }
        ProcessesOfThisRun.Add(_process);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        Exit = WaitAsync();
    }

    /// <summary>The exit code.</summary>
    public Task<int> Exit { get; }

    public string Output => _output.All;

    public static async Task<(int ExitCode, string Output)> RunAsync(ProcessStartInfo start)
    {
        await using var program = new RunningProgram(start);
        await Wait.UntilAsync(() => program.Exit.IsCompleted, () => $"{start.FileName} hangs:\n{program.Output}");
        return (await program.Exit, program.Output);
    }

    public void Terminate()
    {
        if (!_process.HasExited)
            UnixSignal.Send(_process.Id, UnixSignal.Terminate);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await Wait.ForAsync(Exit);
        ProcessesOfThisRun.Remove(_process);
        _process.Dispose();
    }

    private async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }
}
