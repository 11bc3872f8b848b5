using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing;

/// <summary>A PostgreSQL server with a free port and a temporary folder, which it keeps when it is started again.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private static readonly TimeSpan s_maxStart = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);

    // The data of a new server, created once per test run. A copy takes a tenth of the time.
    private static readonly Lazy<Task<string>> s_newData = new(InitializeAsync);

    private readonly TemporaryDirectory _directory = new();
    private ChildProcess? _process;
    private bool _isPaused;

    private readonly string _addresses;
    private readonly IReadOnlyDictionary<string, string> _environment;

    private PostgresServer(string addresses = "127.0.0.1", IReadOnlyDictionary<string, string>? environment = null)
    {
        _environment = environment ?? new Dictionary<string, string>();
        _addresses = addresses;
        Port = FreePort.Take();
    }

    public int Port { get; }

    public IPEndPoint EndPoint => new(IPAddress.Loopback, Port);

    public string ConnectionString => $"Host=127.0.0.1;Port={Port};Username=coordination;Database=postgres";

    public string Output => _process?.Output ?? "";

    public bool IsRunning => _process is { HasExited: false } && !_isPaused;

    private string BackupFolder => Path.Combine(_directory.Path, "kept");

    private string DataFolder => Path.Combine(_directory.Path, "data");

    private Process Current => _process?.Process ?? throw new InvalidOperationException("the database was never started");

    /// <summary>Creates a server and waits until it accepts connections.</summary>
    /// <param name="environment">Additional environment variables of the server.</param>
    public static Task<PostgresServer> StartAsync(IReadOnlyDictionary<string, string>? environment = null) =>
        StartAsync(new PostgresServer(environment: environment));

    /// <summary>Creates a server with a system identifier of its own. All other servers of a test run are copies of one.</summary>
    public static Task<PostgresServer> StartUnrelatedAsync() => StartAsync(new PostgresServer(), data: InitializeAsync());

    /// <summary>Creates a server that also accepts connections from a network.</summary>
    /// <param name="network">The network, as CIDR.</param>
    public static Task<PostgresServer> StartForAsync(string network) => StartAsync(
        new PostgresServer("*"), $"host all all {network} trust\n");

    /// <summary>Makes a role log in with its password, after a moment.</summary>
    public async Task RequirePasswordAsync(string role)
    {
        string file = Path.Combine(DataFolder, "pg_hba.conf");
        await File.WriteAllTextAsync(file, $"host all {role} all scram-sha-256\n{await File.ReadAllTextAsync(file)}");
        await RunAsync("pg_ctl", ["reload", "-D", DataFolder]);
    }

    private static async Task<PostgresServer> StartAsync(PostgresServer server, string access = "", Task<string>? data = null)
    {
        try
        {
            string newData = await (data ?? s_newData.Value);
            ServerUser.Open(server._directory);
            Copy(newData, server.DataFolder);
            await File.AppendAllTextAsync(Path.Combine(server.DataFolder, "pg_hba.conf"), access);
            await server.StartAgainAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates an asynchronous standby of a running server.</summary>
    public static async Task<PostgresServer> StartStandbyAsync(PostgresServer primary)
    {
        var standby = new PostgresServer();
        try
        {
            ServerUser.Open(standby._directory);
            await RunAsync("pg_basebackup", [
                "-D", standby.DataFolder, "-h", "127.0.0.1", "-p", primary.Port.ToString(CultureInfo.InvariantCulture),
                "-U", "coordination", "-c", "fast", "-X", "stream", "-R", "--no-sync"]);
            await standby.StartAgainAsync();
            return standby;
        }
        catch
        {
            await standby.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the replication to this standby.</summary>
    public async Task StopFollowingAsync()
    {
        await SetAsync("primary_conninfo", "");
        await Wait.UntilAsync(async () => await QueryAsync("SELECT count(*) FROM pg_stat_wal_receiver") == "0");
    }

    /// <summary>Waits until this standby has applied everything that its primary has written so far.</summary>
    public async Task CatchUpWithAsync(PostgresServer primary)
    {
        string written = await primary.QueryAsync("SELECT pg_current_wal_lsn()");
        await Wait.UntilAsync(async () => await QueryAsync($"SELECT pg_last_wal_replay_lsn() >= '{written}'") == "t");
    }

    /// <summary>Makes every commit wait for a standby.</summary>
    /// <param name="standby">The name of the standby; empty for none.</param>
    public Task WaitForStandbyAsync(string standby) => SetAsync("synchronous_standby_names", standby);

    /// <summary>Sets <c>fsync=off</c>, which managed services with their own storage report too.</summary>
    public Task DisableFsyncAsync() => SetAsync("fsync", "off");

    /// <summary>Changes a setting of the server, and reloads it. Open sessions have it with their next statement.</summary>
    public async Task SetAsync(string setting, string value)
    {
        string loaded = await QueryAsync("SELECT pg_conf_load_time()");
        await QueryAsync($"ALTER SYSTEM SET {setting} = '{value}'", "SELECT pg_reload_conf()");
        // The main process signals all sessions before it accepts another one.
        await Wait.UntilAsync(async () => await QueryAsync("SELECT pg_conf_load_time()") != loaded, "the server has reloaded");
    }

    /// <summary>Runs commands in a new session of the administrator, and returns their rows and warnings.</summary>
    public async Task<string> QueryAsync(params string[] commands) => (await RunAsync("psql", [
        "-h", "127.0.0.1", "-p", Port.ToString(CultureInfo.InvariantCulture), "-U", "coordination", "-XAtq",
        "-v", "ON_ERROR_STOP=1", .. commands.Select(static command => $"--command={command}"), "postgres"])).Trim();

    public Task PromoteAsync() => RunAsync("pg_ctl", ["promote", "-w", "-D", DataFolder]);

    /// <summary>Runs a SQL script, such as a dump, and stops at the first error.</summary>
    public async Task RunScriptAsync(Stream script)
    {
        string path = Path.Combine(_directory.Path, "script.sql");
        await using (var file = File.Create(path))
            await script.CopyToAsync(file);
        await RunAsync("psql", [
            "-h", "127.0.0.1", "-p", Port.ToString(CultureInfo.InvariantCulture), "-U", "coordination", "-q",
            "-v", "ON_ERROR_STOP=1", "-f", path, "postgres"]);
    }

    /// <summary>Returns a script that replaces a schema with its present content.</summary>
    public async Task<byte[]> DumpAsync(string schema)
    {
        string path = Path.Combine(_directory.Path, "dump.sql");
        await RunAsync("pg_dump", [
            "-h", "127.0.0.1", "-p", Port.ToString(CultureInfo.InvariantCulture), "-U", "coordination", "--clean", "--if-exists",
            "-n", schema, "-f", path, "postgres"]);
        return await File.ReadAllBytesAsync(path);
    }

    /// <summary>Makes a backup. The server must be stopped.</summary>
    public void Keep()
    {
        if (Directory.Exists(BackupFolder))
            Directory.Delete(BackupFolder, recursive: true);
        Copy(DataFolder, BackupFolder);
    }

    /// <summary>Restores the backup. The server must be stopped.</summary>
    public void Restore()
    {
        Directory.Delete(DataFolder, recursive: true);
        Copy(BackupFolder, DataFolder);
    }

    /// <summary>Starts the server again with its port and data, and waits until it accepts connections.</summary>
    public async Task StartAgainAsync()
    {
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        var startInfo = StartInfo("postgres", [
            "-D", DataFolder, "-p", Port.ToString(CultureInfo.InvariantCulture), "-k", DataFolder,
            "-c", $"listen_addresses={_addresses}", "-c", "max_connections=100", "-c", "shared_buffers=32MB"]);
        foreach (var (name, value) in _environment)
            startInfo.Environment[name] = value;
        _process = new ChildProcess(startInfo);
        await Wait.UntilAsync(async () => Current.HasExited || (IsReady() && await IsListeningAsync()), s_maxStart, Failure);
        Assert.False(Current.HasExited, Failure());

        string Failure() => $"PostgreSQL does not start:\n{Output}";
    }

    /// <summary>Ends the server without a shutdown, like a crash.</summary>
    public async Task KillAsync()
    {
        if (_isPaused)
            Continue();
        UnixSignal.Send(Current.Id, UnixSignal.Quit);
        await WaitForExitAsync();
    }

    /// <summary>Pauses all processes of the server with SIGSTOP.</summary>
    public void Pause()
    {
        _isPaused = true;
        // The main process first, since it starts the others.
        UnixSignal.Send(Current.Id, UnixSignal.Stop);
        foreach (int child in Children())
            UnixSignal.Send(child, UnixSignal.Stop);
    }

    public void Continue()
    {
        foreach (int child in Children())
            UnixSignal.Send(child, UnixSignal.Continue);
        UnixSignal.Send(Current.Id, UnixSignal.Continue);
        _isPaused = false;
    }

    /// <summary>Shuts the server down, and closes its connections.</summary>
    public async Task StopAsync()
    {
        UnixSignal.Send(Current.Id, UnixSignal.Interrupt);
        await WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
            await KillAsync();
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        _directory.Dispose();
    }

    private static string FindBinaries()
    {
        if (Environment.GetEnvironmentVariable("COORDINATION_POSTGRES_PROGRAMS") is { Length: > 0 } folder)
            return folder;
        const string debian = "/usr/lib/postgresql";
        string? version = Directory.Exists(debian)
            ? Directory.GetDirectories(debian)
                .OrderBy(path => int.TryParse(Path.GetFileName(path), out int number) ? number : 0).LastOrDefault()
            : null;
        return version is null
            ? throw new MissingProgramException("PostgreSQL", "postgresql")
            : Path.Combine(version, "bin");
    }

    private static ProcessStartInfo StartInfo(string program, string[] arguments) =>
        ServerUser.StartInfo(Path.Combine(FindBinaries(), program), arguments);

    private static async Task<string> InitializeAsync()
    {
        var directory = new TemporaryDirectory();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => directory.Dispose();
        ServerUser.Open(directory);
        string data = directory.Combine("data");
        await RunAsync("initdb", ["-D", data, "-U", "coordination", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"]);
        return data;
    }

    private static async Task<string> RunAsync(string program, string[] arguments)
    {
        await using var process = new ChildProcess(StartInfo(program, arguments));
        if (await process.WaitForExitAsync(s_maxStart) != 0)
            throw new InvalidOperationException($"{program} failed:\n{process.Output}");
        return process.Output;
    }

    // Keeps the owner and the permissions, which PostgreSQL checks.
    private static void Copy(string from, string to) => ChildProcess.Expect("cp", "-a", from, to);

    private async Task<bool> IsListeningAsync()
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // A standby accepts read-only connections.
    private bool IsReady() => Output.Contains("ready to accept connections", StringComparison.Ordinal)
        || Output.Contains("ready to accept read-only connections", StringComparison.Ordinal);

    private int[] Children()
    {
        string children = File.ReadAllText($"/proc/{Current.Id}/task/{Current.Id}/children");
        return
        [
            .. children.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(child => int.Parse(child, CultureInfo.InvariantCulture)),
        ];
    }

    private Task WaitForExitAsync() => _process!.WaitForExitAsync(s_maxStop);
}
