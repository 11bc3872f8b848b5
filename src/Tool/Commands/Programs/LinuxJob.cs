using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A program and the processes that it starts. The job ends with the last of them, not counting daemons: processes that
/// have lost their parent and have a session of their own. They do count after a signal has ended the program.</summary>
/// <remarks>The program stays in the process group of this process, so that the terminal treats it as without the tool.</remarks>
internal sealed class LinuxJob : IJob
{
    private const int SetChildSubreaper = 36;
    private const int ChildSignal = 17;
    private const int AnyChild = -1;
    private const int NoHang = 1;
    private const int InterruptedCall = 4;
    private const int SignalMask = 0x7f;

    // More than struct sigaction has. Zeros are the default action.
    private const int ActionLength = 256;

    private static readonly TimeSpan s_noticeDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMilliseconds(500);

    // The guard starts first, so that it is one of the other processes.
    private readonly UnixKillGuard _guard = new();
    // After `server & exec coordination lock ...`, the server is a child of this process, too.
    private readonly HashSet<int> _others = [.. ProcessTree.Descendants(static _ => true)];
    private readonly ConcurrentDictionary<int, bool> _forwarded = new();
    private readonly byte[] _childAction = new byte[ActionLength];
    private readonly int _session = SessionOf(0);
    private readonly TerminalModes _terminal = new();
    private readonly string _name;
    private readonly int _program;
    private readonly Task<int> _status;
    private volatile bool _isInterrupted;

    /// <summary>Starts the program.</summary>
    /// <exception cref="ToolException">It cannot be started.</exception>
    public LinuxJob(LinuxProgram program, Dictionary<string, string> variables)
    {
        _name = program.Name;
        // A shell can end before its children. They become children of this process, so that it finds them.
        _ = ControlProcess(SetChildSubreaper, 1);
        // In process 1 of a container, the runtime's handler would collect the exit code of the program.
        _ = SetAction(ChildSignal, new byte[ActionLength], _childAction);
        try
        {
            _program = _guard.Start(() => program.Start(variables));
        }
        catch
        {
            Dispose();
            throw;
        }
        _status = Task.Factory.StartNew(
            WaitForProgram, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public bool IsRunning => !_status.IsCompleted || FindRemaining(withDaemons: true) is not null;

    public async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        int status = await _status.WaitAsync(cancellationToken);
        int signal = status & SignalMask;
        int exitCode = signal == 0 ? (status >> 8) & 0xff : ExitCode.Signal + signal;
        // The program has not handled the signal, so it has not stopped its children either.
        if (_forwarded.ContainsKey(signal))
            Send(signal, withDaemons: false);
        // su gives its shell a session, ends only that shell, and reports the signal in its exit code. The work then looks like a
        // daemon, which the terminal's signals do not reach either.
        _isInterrupted = _forwarded.ContainsKey(exitCode - ExitCode.Signal) || signal is UnixSignals.Interrupt or UnixSignals.Quit;
        foreach (int daemon in _isInterrupted ? Processes(withDaemons: true).Except(Processes(withDaemons: false)) : [])
            UnixSignals.Send(daemon, UnixSignals.Terminate);
        long ended = Stopwatch.GetTimestamp();
        bool isReported = false;
        while (FindRemaining(withDaemons: _isInterrupted) is { } process)
        {
            var waited = Stopwatch.GetElapsedTime(ended);
            if (!isReported && waited > s_noticeDelay)
            {
                Messages.Hint($"{_name} has ended; waiting for the processes that it has started, such as {process}.");
                isReported = true;
            }
            await Task.Delay(waited > s_noticeDelay ? s_maxInterval : s_minInterval, cancellationToken);
        }
        return exitCode;
    }

    public void Forward(int signal)
    {
        _forwarded[signal] = true;
        if (_status.IsCompleted)
            Send(signal, withDaemons: _isInterrupted);
        else
            UnixSignals.Send(_program, signal);
    }

    public void Stop(int signal) => Send(signal, withDaemons: true);

    // The interactive shell runs more commands in this process.
    public void Dispose()
    {
        _guard.Dispose();
        _ = SetAction(ChildSignal, _childAction, null);
        _ = ControlProcess(SetChildSubreaper, 0);
        _terminal.Dispose();
    }

    // Also collects the orphans that end meanwhile, which would stay as zombies.
    private int WaitForProgram()
    {
        while (true)
        {
            int process = WaitForChild(AnyChild, out int status, 0);
            if (process == _program)
            {
                _guard.ProgramEnded();
                return status;
            }
            if (process < 0 && Marshal.GetLastPInvokeError() is not InterruptedCall and var error)
                throw new IOException($"cannot wait for {_name}: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    private int? FindRemaining(bool withDaemons)
    {
        while (WaitForChild(AnyChild, out _, NoHang) > 0)
            continue;
        // One search misses a process if its parent starts it and ends during the search.
        return Processes(withDaemons) is [var first, ..] ? first : Processes(withDaemons) is [var second, ..] ? second : null;
    }

    private void Send(int signal, bool withDaemons)
    {
        foreach (int process in Processes(withDaemons))
            UnixSignals.Send(process, signal);
    }

    private List<int> Processes(bool withDaemons) =>
        ProcessTree.Descendants(child => !_others.Contains(child) && (withDaemons || !IsDaemon(child)));

    // The program itself may have begun a session.
    private bool IsDaemon(int child) => SessionOf(child) is > 0 and var session && session != _session && session != _program;

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int ControlProcess(int option, nuint argument);

    [DllImport("libc", EntryPoint = "sigaction")]
    private static extern int SetAction(int signal, byte[] action, [Out] byte[]? previous);

    [DllImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    private static extern int WaitForChild(int process, out int status, int options);

    [DllImport("libc", EntryPoint = "getsid")]
    private static extern int SessionOf(int process);
}
