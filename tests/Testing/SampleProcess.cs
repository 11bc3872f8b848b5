using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>A process of a sample. By default it is a node of the scheduler, or its view, which starts a silo and nodes.</summary>
public sealed class SampleProcess : IAsyncDisposable
{
    private static readonly TimeSpan _exitTimeout = TimeSpan.FromSeconds(60);

    private readonly IReadOnlyList<string> _arguments;
    private readonly Func<ProcessStartInfo> _program;
    private ChildProcess? _process;

    public SampleProcess(string name, IReadOnlyList<string> arguments, Func<ProcessStartInfo>? program = null)
    {
        _program = program ?? (static () => BuiltProgram.StartInfo("samples/Scheduler", "Coordination.Scheduler"));
        Name = name;
        _arguments = arguments;
        Start();
    }

    public string Name { get; }

    /// <summary>The output since the last start.</summary>
    public string Output => Child.Output;

    public int ExitCode => Current.ExitCode;

    public bool HasExited => Current.HasExited;

    private Process Current => Child.Process;

    private ChildProcess Child => _process ?? throw new InvalidOperationException($"{Name} was never started");

    /// <summary>Starts the process, or restarts it after its end.</summary>
    public void Start()
    {
        var startInfo = _program();
        foreach (string argument in _arguments)
            startInfo.ArgumentList.Add(argument);
        _process?.Process.Dispose();
        _process = new ChildProcess(startInfo);
    }

    /// <summary>Kills the process with SIGKILL, even if it is frozen.</summary>
    public async Task KillAsync()
    {
        Current.Kill();
        await WaitForExitAsync();
    }

    /// <summary>Stops the process with SIGTERM.</summary>
    public async Task TerminateAsync()
    {
        UnixSignal.Send(Current.Id, UnixSignal.Terminate);
        await WaitForExitAsync();
    }

    /// <summary>Pauses the process with SIGSTOP.</summary>
    public void Freeze() => UnixSignal.Send(Current.Id, UnixSignal.Stop);

    /// <summary>Resumes the process with SIGCONT.</summary>
    public void Resume() => UnixSignal.Send(Current.Id, UnixSignal.Continue);

    public void Send(int signal) => UnixSignal.Send(Current.Id, signal);

    /// <summary>Fails the test if the process has ended by itself.</summary>
    public void CheckRuns() => Assert.False(Current.HasExited, $"{Name} has ended by itself:\n{Output}");

    public ValueTask DisposeAsync() => Child.DisposeAsync();

    public Task WaitForExitAsync() => Child.WaitForExitAsync(_exitTimeout);
}
