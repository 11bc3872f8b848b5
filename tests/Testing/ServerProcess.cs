using System.Collections.Concurrent;
using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>The operating system's process behind a <see cref="SiloProcess"/>.</summary>
/// <remarks>Most of a silo's CPU time in a test goes into loading and compiling its code. So a process that has survived its test
/// runs the silo of a later test. Signals and exit codes work as in any process.</remarks>
internal sealed class ServerProcess
{
    private const int MaxSilos = 25;

    private static readonly TimeSpan s_maxRelease = TimeSpan.FromSeconds(5);
    private static readonly ConcurrentStack<ServerProcess> s_idle = new();

    // Whether the silo has stopped and left the process running. Null if the process is not reusable.
    private volatile TaskCompletionSource<bool>? _released;
    private int _silos;

    private ServerProcess(ProcessStartInfo startInfo)
    {
        startInfo.RedirectStandardInput = startInfo.RedirectStandardOutput = startInfo.RedirectStandardError = true;
        Process = new Process { StartInfo = startInfo };
        Output.Capture(Process);
        Process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is null or StartupHook.Release)
                _released?.TrySetResult(line.Data is not null);
        };
        Process.Start();
        Process.BeginOutputReadLine();
        Process.BeginErrorReadLine();
        ProcessesOfThisRun.Add(Process);
    }

    public Process Process { get; }

    public ProcessOutput Output { get; } = new();

    /// <summary>Starts a program in a process of its own.</summary>
    public static ServerProcess Start(ProcessStartInfo startInfo)
    {
        var server = new ServerProcess(startInfo);
        server.Process.StandardInput.Close();
        return server;
    }

    /// <summary>Starts the silo that was built with the tests, in an idle process if there is one.</summary>
    public static ServerProcess StartReusable(IEnumerable<string> arguments)
    {
        if (!s_idle.TryPop(out var server))
        {
            var startInfo = SiloExecutable.StartInfo();
            startInfo.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;
            server = new ServerProcess(startInfo);
        }
        else if (server.Process.HasExited)
            throw new InvalidOperationException($"a process ended after its silo had stopped:\n{server.Output.All}");
        ProcessesOfThisRun.Add(server.Process);
        server.Output.Clear();
        server._released = ++server._silos < MaxSilos ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        server.Process.StandardInput.WriteLine(string.Join(' ', arguments.Select(Uri.EscapeDataString)));
        return server;
    }

    /// <summary>Stops the silo, and keeps the process for another one.</summary>
    /// <returns>False if the process still belongs to the caller.</returns>
    public async Task<bool> TryReleaseAsync()
    {
        if (_released is not { } released)
            return false;
        try
        {
            using var timeout = new CancellationTokenSource(s_maxRelease);
            // A silo that has just been launched may not handle signals yet.
            while (!Process.HasExited && !Output.All.Contains(SiloProcess.StartedText, StringComparison.Ordinal))
                await Task.Delay(20, timeout.Token);
            await Process.StandardInput.WriteLineAsync(StartupHook.Release);
            if (!await released.Task.WaitAsync(timeout.Token))
                return false;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return false;
        }
        // An idle process exits when its input is closed. Killing its tree would pause it first, and take longer than the test
        // runner waits.
        ProcessesOfThisRun.Remove(Process);
        s_idle.Push(this);
        return true;
    }
}
