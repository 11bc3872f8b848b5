using System.Runtime.InteropServices;
using Coordination.Tool.Output;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Tool.Commands.Programs;

/// <summary>The calls for signals that .NET does not have.</summary>
internal static class UnixSignals
{
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;

    private const int NoSuchProcess = 3;

    /// <summary>The signals that another program may want, with their numbers.</summary>
    public static IEnumerable<(PosixSignal Signal, int Number)> Forwarded { get; } =
    [
        (PosixSignal.SIGHUP, 1), (PosixSignal.SIGINT, Interrupt), (PosixSignal.SIGQUIT, Quit), (PosixSignal.SIGTERM, Terminate),
        // SIGUSR1 and SIGUSR2, which have no names in .NET.
        .. OperatingSystem.IsMacOS() ? [((PosixSignal)30, 30), ((PosixSignal)31, 31)]
            : OperatingSystem.IsLinux() ? ((PosixSignal, int)[])[((PosixSignal)10, 10), ((PosixSignal)12, 12)] : [],
    ];

    /// <summary>Whether Ctrl-C in a terminal reaches this process, and so all that it has started.</summary>
    public static bool IsInForeground
    {
        get
        {
            try
            {
                using var terminal = File.OpenHandle("/dev/tty", share: FileShare.ReadWrite);
                return ForegroundGroup(terminal) == OwnGroup();
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <summary>Sends a signal. Reports an error, for example if the program runs as another user.</summary>
    public static void Send(int process, int signal)
    {
        // SIGKILL is repeated, and the caller reports when it has no effect.
        if (Signal(process, signal) != 0 && signal != Kill && Marshal.GetLastPInvokeError() is not NoSuchProcess and var error)
            Messages.Error($"cannot send signal {signal} to process {process}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Signal(int process, int signal);

    [DllImport("libc", EntryPoint = "getpgrp")]
    private static extern int OwnGroup();

    [DllImport("libc", EntryPoint = "tcgetpgrp")]
    private static extern int ForegroundGroup(SafeFileHandle terminal);
}
