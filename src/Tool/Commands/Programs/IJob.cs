namespace Coordination.Tool.Commands.Programs;

/// <summary>A program that was started, with those of its descendants that the implementation follows.</summary>
internal interface IJob : IDisposable
{
    /// <summary>Whether a process that <see cref="Stop"/> reaches still runs.</summary>
    bool IsRunning { get; }

    /// <summary>Waits for the end of the job, and returns the exit code of the program.</summary>
    Task<int> WaitAsync(CancellationToken cancellationToken);

    /// <summary>Passes on a signal that this process has received.</summary>
    void Forward(int signal);

    /// <summary>Sends a signal to all processes.</summary>
    void Stop(int signal);
}
