using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Coordination.Tool.Output;

/// <summary>Shows UTF-8 in a console of Windows, whatever its code page is.</summary>
/// <remarks>Setting <see cref="Console.OutputEncoding"/> would change the code page for later programs, too.</remarks>
[SupportedOSPlatform("windows")]
internal sealed class WindowsConsole(nint handle) : Stream
{
    private const int OutputId = -11;
    private const int ErrorId = -12;
    private const int MaxChunk = 4096;

    private readonly Decoder _decoder = Encoding.UTF8.GetDecoder();

    public static nint OutputHandle => GetStdHandle(OutputId);

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Makes messages UTF-8, like the results. By default, .NET uses the code page.</summary>
    public static void UseUtf8()
    {
        var errors = Console.IsErrorRedirected ? Console.OpenStandardError() : new WindowsConsole(GetStdHandle(ErrorId));
        Console.SetError(new StreamWriter(errors, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true });
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        Span<char> text = stackalloc char[MaxChunk];
        while (!buffer.IsEmpty)
        {
            _decoder.Convert(buffer, text, flush: false, out int bytes, out int characters, out _);
            Show(text[..characters]);
            buffer = buffer[bytes..];
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private unsafe void Show(ReadOnlySpan<char> text)
    {
        while (!text.IsEmpty)
        {
            fixed (char* start = text)
            {
                if (!WriteConsole(handle, start, text.Length, out int written, 0) || written == 0)
                    throw new IOException($"cannot write to the console: {Marshal.GetLastPInvokeErrorMessage()}");
                text = text[written..];
            }
        }
    }

    [DllImport("kernel32")]
    private static extern nint GetStdHandle(int id);

    [DllImport("kernel32", EntryPoint = "WriteConsoleW", SetLastError = true)]
    private static extern unsafe bool WriteConsole(nint console, char* text, int length, out int written, nint reserved);
}
