using System.Runtime.InteropServices;

namespace Coordination.Testing;

/// <summary>Sends signals that <see cref="System.Diagnostics.Process"/> cannot send.</summary>
public static class UnixSignal
{
    public const int HangUp = 1;
    public const int Interrupt = 2;
    public const int Quit = 3;
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int Stop = 19;
    public const int WindowChange = 28;

    public static void Send(int processId, int signal)
    {
        SkipException.ThrowIf(OperatingSystem.IsWindows(), "needs signals");
        SkipException.ThrowIf(signal is Stop or Continue && !OperatingSystem.IsLinux(), "needs the signal numbers of Linux");
        if (SendSignal(processId, signal) != 0)
        {
            throw new InvalidOperationException(
                $"kill({processId}, {signal}): {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SendSignal(int processId, int signal);
}
