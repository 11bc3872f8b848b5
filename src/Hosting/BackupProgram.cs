using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Coordination.Inspection;
using Coordination.Storage;

namespace Coordination.Hosting;

/// <summary>The program of <c>--backup-program</c>.</summary>
internal sealed partial class BackupProgram(string path, TimeSpan timeout, ILogger<BackupProgram> logger)
{
    private const int MaxOutput = 2000;

    // A child of the program can keep its output open.
    private static readonly TimeSpan _maxOutputWait = TimeSpan.FromSeconds(1);

    // The tasks for which the program has succeeded since the silo has started.
    private readonly ConcurrentDictionary<BackgroundTask, bool> _proven = new();

    /// <param name="file">Its argument.</param>
    /// <param name="task">The calling task, which does not hang while the program is within its time.</param>
    /// <param name="cancellationToken">Kills the program.</param>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    /// <exception cref="IOException">It has failed, or has exceeded its time.</exception>
    public async Task RunAsync(string file, BackgroundTask task, CancellationToken cancellationToken)
    {
        // Its copies may have been failing for days before a restart, so only a success shows that a failure can be transient.
        task.IsStuckAtOnce = !_proven.ContainsKey(task);
        using var process = Start(file);
        task.Progressed(timeout);
        process.StandardInput.Close();
        using StreamReader standardOutput = process.StandardOutput, standardError = process.StandardError;
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var output = Task.WhenAll(ReadEndAsync(standardOutput, reading.Token), ReadEndAsync(standardError, reading.Token));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        task.Progressed();
        int? exitCode = process.HasExited ? process.ExitCode : null;
        if (exitCode is null)
            process.Kill(entireProcessTree: true);
        reading.CancelAfter(_maxOutputWait);
        string text = string.Join(' ', await output).Trim();
        if (exitCode == 0)
        {
            _proven[task] = true;
            return;
        }
        cancellationToken.ThrowIfCancellationRequested();
        // The output can contain secrets, so it stays out of the finding, which needs no login.
        if (text.Length > 0)
            LogOutput(Printable.Line(text));
        throw new IOException(
            exitCode is null ? $"{path} was killed after {timeout.TotalSeconds:0} s" : $"{path} has exited with {exitCode}");
    }

    private Process Start(string file)
    {
        var startInfo = new ProcessStartInfo(path, [file])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The program of a killed silo would have no time limit, and would run beside that of the restarted silo.
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows())
            startInfo.KillOnParentExit = true;
        return Process.Start(startInfo)!;
    }

    private static async Task<string> ReadEndAsync(StreamReader reader, CancellationToken cancellationToken)
    {
        var (text, buffer) = (new StringBuilder(), new char[MaxOutput]);
        try
        {
            while (await reader.ReadAsync(buffer, cancellationToken) is > 0 and var length)
                text.Append(buffer, 0, length).Remove(0, Math.Max(0, text.Length - MaxOutput));
        }
        catch (OperationCanceledException)
        {
            // The caller gets what has arrived.
        }
        return text.ToString();
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Output of the backup program: {Output}")]
    private partial void LogOutput(string output);
}
