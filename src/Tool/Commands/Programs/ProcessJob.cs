using System.ComponentModel;
using System.Diagnostics;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A program that .NET starts. The job ends with the program itself.</summary>
internal sealed class ProcessJob(Process process) : IJob
{
    public bool IsRunning => !process.HasExited;

    /// <exception cref="ToolException">The program cannot be started.</exception>
    public static ProcessJob Start(ProcessStartInfo startInfo)
    {
        try
        {
            return new ProcessJob(Process.Start(startInfo)!);
        }
        catch (Win32Exception exception)
        {
            throw new ToolException(ExitCode.CannotStart, exception.Message);
        }
    }

    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode;
    }

    public void Forward(int signal)
    {
        try
        {
            if (IsRunning)
                UnixSignals.Send(process.Id, signal);
        }
        catch (InvalidOperationException)
        {
            // The program has ended, and this process is about to.
        }
    }

    public void Stop(int signal)
    {
        if (OperatingSystem.IsWindows())
            process.Kill(entireProcessTree: true);
        else
            Forward(signal);
    }

    public void Dispose() => process.Dispose();
}
