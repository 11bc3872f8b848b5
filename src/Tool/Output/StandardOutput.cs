using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Coordination.Tool.Output;

/// <summary>The program's standard output, which only carries results.</summary>
internal static class StandardOutput
{
    private const int BufferSize = 16 * 1024;
    private const int Descriptor = 1;
    private const int BrokenPipe = 32;
    private const int BrokenPipeOfWindows = unchecked((int)0x8007006D);
    private const int ClosingPipeOfWindows = unchecked((int)0x800700E8);
    private const int DisconnectedPipeOfWindows = unchecked((int)0x800700E9);

    public static bool IsTerminal => !ToolHost.Current.IsOutputRedirected;

    /// <summary>Opens it for text in UTF-8.</summary>
    public static StreamWriter OpenText() =>
        new(OpenBytes(), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), BufferSize) { NewLine = "\n" };

    public static Stream OpenBytes()
    {
        if (ToolHost.Current.Output is { } replacement)
            return replacement;
        nint handle = OperatingSystem.IsWindows() ? WindowsConsole.OutputHandle : Descriptor;
        if (IsTerminal)
            return OperatingSystem.IsWindows() ? new WindowsConsole(handle) : Console.OpenStandardOutput();
        // A service of Windows has no standard output.
        if (OperatingSystem.IsWindows() && Console.OpenStandardOutput() == Stream.Null)
            return Stream.Null;
        // The console's stream ignores the error of a pipe that its reader has closed.
        var stream = new FileStream(new SafeFileHandle(handle, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        // FileStream does not advance the offset of a file, which the next program of a script continues from.
        return stream.CanSeek ? Console.OpenStandardOutput() : stream;
    }

    /// <summary>Whether a write failed because the reader has closed the pipe.</summary>
    public static bool IsClosedPipe(Exception exception) => exception is IOException
        && exception.HResult is BrokenPipe or BrokenPipeOfWindows or ClosingPipeOfWindows or DisconnectedPipeOfWindows;
}
