using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Threading.Channels;

namespace Coordination.Testing;

/// <summary>A process that a test has started, with its output. It is killed when it is disposed, and when the tests end.</summary>
public sealed class ChildProcess : IAsyncDisposable
{
    private readonly StringBuilder _output = new();
    private readonly StringBuilder _standardOutput = new();
    private readonly StringBuilder _standardError = new();
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private bool _isDisposed;

    /// <inheritdoc cref="Start"/>
    public ChildProcess(ProcessStartInfo startInfo, string? package = null)
    {
        Process = Start(startInfo, package);
        Process.OutputDataReceived += (_, line) => ReceiveOutput(line.Data);
        Process.ErrorDataReceived += (_, line) => Append(line.Data, _standardError);
        Process.BeginOutputReadLine();
        Process.BeginErrorReadLine();
    }

    public Process Process { get; }

    /// <summary>The standard output and the standard error, in the order of arrival.</summary>
    public string Output => Read(_output);

    public string StandardOutput => Read(_standardOutput);

    public string StandardError => Read(_standardError);

    /// <summary>The lines of the standard output that no caller has read yet.</summary>
    public ChannelReader<string> Lines => _lines.Reader;

    /// <summary>Completes with the exit code, when the output is complete, too.</summary>
    public Task<int> Exit => field ??= ReadExitCodeAsync();

    public bool HasExited => Process.HasExited;

    /// <summary>Starts a program with redirected streams, which the caller must read.</summary>
    /// <param name="startInfo">The program and its arguments.</param>
    /// <param name="package">The package of a program that a machine may lack; null if it must exist.</param>
    /// <exception cref="MissingProgramException">The package is not installed.</exception>
    public static Process Start(ProcessStartInfo startInfo, string? package = null)
    {
        startInfo.RedirectStandardInput = startInfo.RedirectStandardOutput = startInfo.RedirectStandardError = true;
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
            startInfo.KillOnParentExit = true;
        try
        {
            return Process.Start(startInfo)!;
        }
        catch (Win32Exception missing) when (package is not null)
        {
            throw new MissingProgramException(startInfo.FileName, package, missing);
        }
    }

    /// <summary>Runs a short program to its end.</summary>
    /// <inheritdoc cref="Start"/>
    public static async Task<(int ExitCode, string Output)> RunAsync(ProcessStartInfo startInfo, string? package = null)
    {
        await using var child = new ChildProcess(startInfo, package);
        return (await child.WaitForExitAsync(Wait.Timeout), child.Output);
    }

    /// <summary>Runs a short program to its end, for a caller that cannot await.</summary>
    /// <inheritdoc cref="Start"/>
    public static (int ExitCode, string Output) Run(ProcessStartInfo startInfo, string? package = null)
    {
        using var process = Start(startInfo, package);
        var (output, error) = process.ReadAllText(Wait.Timeout);
        Assert.True(process.WaitForExit(Wait.Timeout), $"{startInfo.FileName} hangs");
        return (process.ExitCode, output + error);
    }

    /// <summary>Runs a short program that must succeed.</summary>
    public static void Expect(string program, params string[] arguments)
    {
        var (exitCode, output) = Run(new ProcessStartInfo(program, arguments));
        if (exitCode != 0)
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {output}");
    }

    /// <returns>Null at the end of the standard output.</returns>
    public async Task<string?> ReadLineAsync(TimeSpan within)
    {
        using var timeout = new CancellationTokenSource(within);
        return await Lines.WaitToReadAsync(timeout.Token) ? await Lines.ReadAsync(timeout.Token) : null;
    }

    /// <summary>Writes a line to the standard input. The line is lost if the process has ended.</summary>
    public void WriteLine(string line)
    {
        try
        {
            lock (Process.StandardInput)
                Process.StandardInput.WriteLine(line);
        }
        catch (IOException)
        {
            // The exit code shows why it has ended.
        }
    }

    /// <summary>Sends a signal, unless the process has ended.</summary>
    public void Send(int signal)
    {
        if (!HasExited)
            UnixSignal.Send(Process.Id, signal);
    }

    public void Terminate() => Send(UnixSignal.Terminate);

    public void ClearOutput()
    {
        lock (_output)
        {
            _output.Clear();
            _standardOutput.Clear();
            _standardError.Clear();
        }
    }

    /// <returns>The exit code.</returns>
    /// <exception cref="TimeoutException">The process still runs.</exception>
    public async Task<int> WaitForExitAsync(TimeSpan within)
    {
        await ((Task)Exit).WaitAsync(within).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Exit.IsCompleted ? await Exit : throw new TimeoutException($"{this} still runs after {within}:\n{Output}");
    }

    public override string ToString() =>
        string.Join(' ', [Path.GetFileName(Process.StartInfo.FileName), .. Process.StartInfo.ArgumentList.TakeLast(3)]);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
            return;
        if (!HasExited)
            Process.Kill(entireProcessTree: true);
        // Unlike Exit, this does not wait for a descendant that has kept the output open.
        await Wait.UntilAsync(() => HasExited, () => $"{this} has survived SIGKILL");
        Process.Dispose();
    }

    private async Task<int> ReadExitCodeAsync()
    {
        await Process.WaitForExitAsync();
        return Process.ExitCode;
    }

    private void ReceiveOutput(string? line)
    {
        Append(line, _standardOutput);
        if (line is null)
            _lines.Writer.TryComplete();
        else
            _lines.Writer.TryWrite(line);
    }

    private void Append(string? line, StringBuilder stream)
    {
        if (line is null)
            return;
        lock (_output)
        {
            _output.Append(line).Append('\n');
            stream.Append(line).Append('\n');
        }
    }

    private string Read(StringBuilder source)
    {
        lock (_output)
            return source.ToString();
    }
}
