using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Coordination.Testing.RawProtocol;

namespace Coordination.Testing;

/// <summary>A server process with a free port and a data folder, which it keeps when it is started again.</summary>
public sealed class SiloProcess : IAsyncDisposable
{
    /// <summary>The silo prints this after it has joined the Orleans cluster.</summary>
    public const string StartedText = "  connect  ";

    private const string MustStartAgain = "it has to be started again";

    private static readonly TimeSpan s_maxExit = TimeSpan.FromSeconds(60);
    // Receives the output of each server that has ended. .ci/run keeps it if a test has failed.
    private static readonly string? s_outputFolder = Environment.GetEnvironmentVariable("COORDINATION_SERVER_OUTPUT");

    private readonly SiloOptions _firstOptions;
    private readonly TemporaryDirectory? _ownDirectory;
    private SiloOptions _options;
    private ServerProcess? _server;
    private bool _isPaused;

    private SiloProcess(SiloOptions options)
    {
        _options = _firstOptions = options;
        Version = options.Version;
        _ownDirectory = options.DataDirectory is null ? new TemporaryDirectory() : null;
        DataDirectory = options.DataDirectory ?? _ownDirectory!.Path;
        ClientEndPoint = new IPEndPoint(options.ClientAddress, FreePort.Take());
    }

    public string DataDirectory { get; }

    public IPEndPoint ClientEndPoint { get; }

    public string HostAndPort => ClientEndPoint.ToString();

    /// <summary>The version at the next start.</summary>
    public SiloVersion Version { get; set; }

    /// <summary>The output since the last start, both streams in the order of arrival.</summary>
    public string Output => Server.Child.Output;

    /// <summary>The standard error since the last start.</summary>
    public string StandardError => Server.Child.StandardError;

    public bool HasExited => Current.HasExited;

    /// <summary>The exit code; 128 plus the signal if a signal ended the process.</summary>
    public int ExitCode => Current.ExitCode;

    private ServerProcess Server => _server ?? throw new ObjectDisposedException(nameof(SiloProcess));

    /// <summary>The CPU time and the highest resident memory of the running process.</summary>
    public (TimeSpan Cpu, long PeakBytes) Usage
    {
        get
        {
            Current.Refresh();
            return (Current.TotalProcessorTime, Current.PeakWorkingSet64);
        }
    }

    public int ProcessId => Current.Id;

    /// <summary>What the running process has open: paths, and sockets as <c>socket:[INODE]</c>.</summary>
    public IEnumerable<string> OpenFiles =>
        new DirectoryInfo($"/proc/{ProcessId}/fd").GetFileSystemInfos().Select(static file => file.LinkTarget).OfType<string>();

    /// <summary>The file of the running silo's local superuser; null if it has none.</summary>
    public string? SuperuserFile => OpenFiles.SingleOrDefault(static path => path.Contains("/coordination-superuser-"));

    /// <summary>The login in that file, as <c>user:password</c>.</summary>
    public string LocalLogin => File.ReadLines(SuperuserFile ?? throw new InvalidOperationException($"no file:\n{Output}")).First();

    /// <summary>That login for the HTTP port.</summary>
    public AuthenticationHeaderValue LocalAuthorization => new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(LocalLogin)));

    private Process Current => Server.Process;

    // A test that passes a data folder expects the files of a killed silo there. A signal ends the silo in a shared process.
    private bool CanShareProcess => OperatingSystem.IsLinux() && SiloExecutable.StandIn is null && Version.Assembly is null
        && (_options.DataDirectory is null || _options.DiscardsData)
        && _options is
        {
            NeedsNewProcess: false, UsesDefaultPorts: false, Command: null, Program: null,
            NetworkNamespace: null, Environment.Count: 0,
        };

    /// <summary>Starts a server and waits until it serves sessions.</summary>
    public static async Task<SiloProcess> StartAsync(SiloOptions? options = null)
    {
        var server = Launch(options);
        try
        {
            await server.WaitUntilStartedAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a server without waiting for it.</summary>
    public static SiloProcess Launch(SiloOptions? options = null)
    {
        var server = new SiloProcess(options ?? new SiloOptions());
        try
        {
            server.LaunchAgain();
            return server;
        }
        catch
        {
            server._ownDirectory?.Dispose();
            throw;
        }
    }

    /// <summary>Starts the server again with its port and data folder, and waits until it serves sessions.</summary>
    public async Task StartAgainAsync()
    {
        LaunchAgain();
        await WaitUntilStartedAsync();
    }

    /// <summary>Starts the server again without waiting for it.</summary>
    public void LaunchAgain()
    {
        if (_server is { Process.HasExited: false })
            throw new InvalidOperationException("the server is running");
        SaveOutput();
        // Other threads can ask for the state of the earlier process until the new one has started.
        using var earlier = _server?.Process;
        _isPaused = false;
        _server = CanShareProcess ? ServerProcess.StartReusable(CommandLine()) : ServerProcess.Start(StartInfo());
    }

    /// <summary>Starts a silo in the place of this stopped ZooKeeper, with its zoo.cfg, and does not wait for it.</summary>
    public void LaunchSiloInPlace(params string[] arguments)
    {
        _options = new SiloOptions
        {
            NeedsNewProcess = true,
            Arguments =
            [
                "--zoo-cfg", Path.Combine(DataDirectory, "zoo.cfg"), "--replace-zookeeper", "true",
                "--silo-port", $"{FreePort.Take()}", "--gateway-port", "0", .. arguments,
            ],
        };
        LaunchAgain();
    }

    /// <summary>Starts ZooKeeper again after <see cref="LaunchSiloInPlace"/>, and does not wait for it.</summary>
    public void LaunchZooKeeperAgain()
    {
        _options = _firstOptions;
        LaunchAgain();
    }

    /// <summary>Waits until a started silo serves sessions. On a busy machine, a silo can be declared dead or miss the database
    /// while it starts; that start is reported and repeated once, like a test after a <see cref="TimingException"/>.</summary>
    /// <exception cref="InvalidOperationException">The process has exited.</exception>
    public async Task WaitUntilStartedAsync()
    {
        try
        {
            await WaitUntilReadyAsync();
        }
        catch (InvalidOperationException) when (HasExited && Output.Contains(MustStartAgain, StringComparison.Ordinal))
        {
            string cause = Output.Split('\n').First(static line => line.Contains(MustStartAgain, StringComparison.Ordinal));
            Timing.ReportRepetition($"the start of the silo at {HostAndPort}", cause);
            LaunchAgain();
            await WaitUntilReadyAsync();
        }
    }

    /// <summary>Waits until a session can be opened.</summary>
    /// <exception cref="InvalidOperationException">The process has exited.</exception>
    public async Task WaitUntilReadyAsync()
    {
        string failure = "";
        await Wait.UntilAsync(ServesAsync, _options.ReadyWithin, () => $"the server serves no session ({failure}):\n{Output}");

        async Task<bool> ServesAsync()
        {
            if (HasExited)
            {
                await WaitForExitAsync(s_maxExit);
                throw new InvalidOperationException($"the server exited with {ExitCode} at its start:\n{Output}");
            }

            try
            {
                await using var client = await RawZooKeeperClient.ConnectAsync(
                    ClientEndPoint, new ConnectParameters { ConnectTimeout = TimeSpan.FromSeconds(5) });
                await client.CloseSessionAsync();
                return true;
            }
            catch (Exception exception) when (exception is ConnectionLostException or TimeoutException)
            {
                failure = exception.Message;
                return false;
            }
        }
    }

    /// <summary>Waits until the process has written a text.</summary>
    public async Task ExpectOutputAsync(string text)
    {
        await Wait.UntilAsync(() => HasWritten() || HasExited, () => $"the server does not write '{text}':\n{Output}");
        if (HasWritten())
            return;
        // Waits for the rest of the output.
        await WaitForExitAsync(s_maxExit);
        if (!HasWritten())
            throw new InvalidOperationException($"the server exited with {ExitCode} and did not write '{text}':\n{Output}");

        bool HasWritten() => Output.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>Ends the process with SIGKILL.</summary>
    public async Task KillAsync()
    {
        Current.Kill();
        await WaitForExitAsync(s_maxExit);
    }

    /// <summary>Ends the process with SIGTERM.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> TerminateAsync(TimeSpan within)
    {
        UnixSignal.Send(Current.Id, UnixSignal.Terminate);
        return await WaitForExitAsync(within);
    }

    public void Send(int signal) => UnixSignal.Send(Current.Id, signal);

    /// <inheritdoc cref="ProcessPause.Begin"/>
    public void Pause()
    {
        _isPaused = true;
        ProcessPause.Begin(Current);
    }

    public void Continue()
    {
        ProcessPause.End(Current);
        _isPaused = false;
    }

    /// <returns>The exit code.</returns>
    public Task<int> WaitForExitAsync(TimeSpan within) => Server.Child.WaitForExitAsync(within);

    public async ValueTask DisposeAsync()
    {
        SaveOutput();
        if (_server is not null && (_isPaused || HasExited || !await _server.TryReleaseAsync()))
        {
            await KillAsync();
            Current.Dispose();
        }

        _server = null;
        _ownDirectory?.Dispose();
    }

    private void SaveOutput()
    {
        if (_server is null || string.IsNullOrEmpty(s_outputFolder))
            return;
        string name = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:HHmmss.fff}-{ClientEndPoint.Port}.log");
        File.AppendAllText(Path.Combine(s_outputFolder, name), Output);
    }

    private ProcessStartInfo StartInfo()
    {
        var startInfo = _options.Program?.Invoke()
            ?? (_options.Command is { } command ? new ProcessStartInfo(command) : SiloExecutable.StartInfo(Version.Assembly));
        if (_options.NetworkNamespace is { } network)
            startInfo = InNamespace(network, startInfo);
        foreach (string argument in CommandLine())
            startInfo.ArgumentList.Add(argument);
        foreach (var (name, value) in _options.Environment)
            startInfo.Environment[name] = value;
        return startInfo;
    }

    // ip replaces itself with the silo, so signals reach the silo.
    private static ProcessStartInfo InNamespace(string name, ProcessStartInfo silo) =>
        BuiltProgram.WithLateRecompilation(new("ip", ["netns", "exec", name, silo.FileName, .. silo.ArgumentList]));

    private IEnumerable<string> CommandLine()
    {
        yield return "--client-port";
        yield return ClientEndPoint.Port.ToString(CultureInfo.InvariantCulture);
        if (!ClientEndPoint.Address.Equals(IPAddress.Loopback))
        {
            yield return "--client-address";
            yield return ClientEndPoint.Address.ToString();
        }

        if (!_options.Arguments.Contains("--database") && !_options.Arguments.Contains("--replace-zookeeper"))
        {
            yield return "--data-dir";
            yield return DataDirectory;
        }

        if (!_options.UsesDefaultPorts)
        {
            yield return "--http-port";
            yield return "0";
        }

        if (_options.TickTime is { } tickTime)
        {
            yield return "--tick-time";
            yield return ((int)tickTime.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        }

        string[] arguments = [.. _options.Arguments, .. Version.Arguments];
        if (_options.TakesTurns && Version.Assembly is null && !arguments.Contains("--forward-writes"))
        {
            yield return "--forward-writes";
            yield return "false";
        }

        foreach (string argument in arguments)
            yield return argument;
    }
}
