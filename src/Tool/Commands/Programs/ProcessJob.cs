using System.ComponentModel;
using System.Diagnostics;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A program that .NET starts. The job ends with the program itself.</summary>
internal sealed class ProcessJob(Process process, IKillGuard? guard) : IJob
{
    public bool IsRunning => !process.HasExited;

    /// <exception cref="ToolException">The program cannot be started.</exception>
    public static ProcessJob Start(ProcessStartInfo startInfo, IKillGuard? guard = null)
    {
        var process = new Process { StartInfo = startInfo };
        var job = new ProcessJob(process, guard);
        try
        {
            _ = guard?.Start(StartProcess) ?? StartProcess();
            return job;
        }
        catch (Win32Exception exception)
        {
            job.Dispose();
            throw new ToolException(ExitCode.CannotStart, exception.Message);
        }

        int StartProcess()
        {
            process.Start();
            return process.Id;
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

    public void Dispose()
    {
        guard?.Dispose();
        process.Dispose();
    }
}
