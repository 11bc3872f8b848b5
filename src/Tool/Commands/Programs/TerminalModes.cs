using System.Runtime.InteropServices;

namespace Coordination.Tool.Commands.Programs;

/// <summary>The modes of the terminal on Linux. .NET turns off its echo and its line editing when it reads a key, and turns them on
/// only for programs that it starts itself.</summary>
internal sealed class TerminalModes : IDisposable
{
    private const int StandardInput = 0;
    private const int Now = 0;

    // More than struct termios has.
    private const int Length = 256;

    private static byte[]? s_original;

    private readonly byte[]? _own;

    /// <summary>Sets the remembered modes, if there are any, until it is disposed.</summary>
    public TerminalModes()
    {
        if (s_original is null)
            return;
        _own = Read();
        _ = SetModes(StandardInput, Now, s_original);
    }

    /// <summary>Remembers the modes before the first key is read.</summary>
    public static void Remember() => s_original = OperatingSystem.IsLinux() ? Read() : null;

    public void Dispose()
    {
        if (_own is not null)
            _ = SetModes(StandardInput, Now, _own);
    }

    private static byte[]? Read()
    {
        byte[] modes = new byte[Length];
        return GetModes(StandardInput, modes) == 0 ? modes : null;
    }

    [DllImport("libc", EntryPoint = "tcgetattr")]
    private static extern int GetModes(int terminal, [Out] byte[] modes);

    [DllImport("libc", EntryPoint = "tcsetattr")]
    private static extern int SetModes(int terminal, int when, byte[] modes);
}
