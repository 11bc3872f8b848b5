using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A program that runs only while this process holds something.</summary>
/// <param name="name">The name of the program.</param>
/// <param name="start">Starts the program, with the standard streams of this process.</param>
/// <param name="grace">The time between SIGTERM and SIGKILL.</param>
internal sealed class GuardedProgram(string name, Func<IJob> start, TimeSpan grace)
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A program whose descendants do not matter.</summary>
    public GuardedProgram(ProcessStartInfo startInfo, TimeSpan grace)
        : this(startInfo.FileName, () => ProcessJob.Start(startInfo), grace)
    {
    }

    /// <summary>How long after SIGKILL the program and its descendants have ended.</summary>
    public static TimeSpan MaxKillTime { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Runs the job to its end, or until the hold is lost, and passes on the signals of this process.</summary>
    /// <param name="lost">Cancelled when the hold is lost.</param>
    /// <param name="cancellationToken">Prevents the start. It has no effect later, when signals are passed on.</param>
    /// <returns>The exit code; null if the hold was lost and the program was stopped.</returns>
    /// <exception cref="UnstoppedProgramException">The hold was lost, and a process still runs.</exception>
    public async Task<int?> RunAsync(CancellationToken lost, CancellationToken cancellationToken)
    {
        var started = new TaskCompletionSource<IJob?>();
        var forwarding = OperatingSystem.IsWindows() ? []
            : UnixSignals.Forwarded.Select(signal => PosixSignalRegistration.Create(signal.Signal, context =>
            {
                context.Cancel = true;
                // The terminal has sent it to the job, too.
                if (signal.Number is not (UnixSignals.Interrupt or UnixSignals.Quit) || !UnixSignals.IsInForeground)
                    started.Task.GetAwaiter().GetResult()?.Forward(signal.Number);
            })).ToList();
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var job = start();
            started.SetResult(job);
            try
            {
                return await job.WaitAsync(lost);
            }
            catch (OperationCanceledException)
            {
                await StopAsync(job);
                return null;
            }
        }
        finally
        {
            started.TrySetResult(null);
            forwarding.ForEach(static registration => registration.Dispose());
        }
    }

    private async Task StopAsync(IJob job)
    {
        job.Stop(UnixSignals.Terminate);
        long started = Stopwatch.GetTimestamp();
        while (job.IsRunning)
        {
            var elapsed = Stopwatch.GetElapsedTime(started);
            if (elapsed > grace + MaxKillTime)
                throw new UnstoppedProgramException(name);
            // It is repeated because a process may have started another one in the meantime.
            if (elapsed >= grace)
                job.Stop(UnixSignals.Kill);
            await Task.Delay(s_checkInterval);
        }
    }
}

/// <summary>No signal has ended a program or its descendants, as when they belong to another user.</summary>
internal sealed class UnstoppedProgramException(string name)
    : Exception($"{name}, or a process that it has started, cannot be stopped and still runs");
