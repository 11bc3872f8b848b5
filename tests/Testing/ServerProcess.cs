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

    private bool _isReusable;
    private int _silos;

    private ServerProcess(ProcessStartInfo startInfo) => Child = new ChildProcess(startInfo);

    public ChildProcess Child { get; }

    public Process Process => Child.Process;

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
            throw new InvalidOperationException($"a process ended after its silo had stopped:\n{server.Child.Output}");
        server.Child.ClearOutput();
        server._isReusable = ++server._silos < MaxSilos;
        server.Child.WriteLine(string.Join(' ', arguments.Select(Uri.EscapeDataString)));
        return server;
    }

    /// <summary>Stops the silo, and keeps the process for another one.</summary>
    /// <returns>False if the process still belongs to the caller.</returns>
    public async Task<bool> TryReleaseAsync()
    {
        if (!_isReusable)
            return false;
        try
        {
            using var timeout = new CancellationTokenSource(s_maxRelease);
            // A silo that has just been launched may not handle signals yet.
            while (!Process.HasExited && !Child.Output.Contains(SiloProcess.StartedText, StringComparison.Ordinal))
                await Task.Delay(20, timeout.Token);
            Child.WriteLine(StartupHook.Release);
            if (!await Child.Lines.ReadAllAsync(timeout.Token).ContainsAsync(StartupHook.Release))
                return false;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        s_idle.Push(this);
        return true;
    }
}
