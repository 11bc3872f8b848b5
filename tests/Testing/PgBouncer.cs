using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing;

/// <summary>A PgBouncer in front of a PostgreSQL server.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();
    private readonly ProcessOutput _output = new();
    private readonly int _port = FreePort.Take();
    private Process? _process;

    private PgBouncer()
    {
    }

    public string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=coordination;Database=postgres";

    /// <summary>Starts PgBouncer and waits until it accepts connections.</summary>
    /// <param name="server">The server behind it.</param>
    /// <param name="mode">Its <c>pool_mode</c>.</param>
    /// <param name="poolSize">The most sessions that it opens.</param>
    /// <param name="rotates">Whether it uses its idle sessions in turn, instead of the last one.</param>
    public static async Task<PgBouncer> StartAsync(
        PostgresServer server, string mode = "session", int poolSize = 50, bool rotates = false)
    {
        if (!File.Exists(Program))
            throw new MissingProgramException("PgBouncer", "pgbouncer");
        var started = new PgBouncer();
        try
        {
            await started.StartProcessAsync(server, mode, poolSize, rotates);
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
        {
            UnixSignal.Send(_process.Id, UnixSignal.Terminate);
            using var timeout = new CancellationTokenSource(s_timeout);
            await _process.WaitForExitAsync(timeout.Token);
            ProcessesOfThisRun.Remove(_process);
        }
        _process?.Dispose();
        _directory.Dispose();
    }

    private async Task StartProcessAsync(PostgresServer server, string mode, int poolSize, bool rotates)
    {
        ServerUser.Open(_directory);
        string configuration = _directory.Combine("pgbouncer.ini");
        await File.WriteAllTextAsync(configuration, string.Create(CultureInfo.InvariantCulture,
            $"""
            [databases]
            postgres = host=127.0.0.1 port={server.Port} user=coordination

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {_port}
            unix_socket_dir =
            auth_type = any
            pool_mode = {mode}
            default_pool_size = {poolSize}
            server_round_robin = {(rotates ? 1 : 0)}

            """));
        _process = new Process { StartInfo = ServerUser.StartInfo(Program, [configuration]) };
        _output.Capture(_process);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        ProcessesOfThisRun.Add(_process);
        await Wait.UntilAsync(async () => _process.HasExited || await IsListeningAsync(), Failure);
        Assert.False(_process.HasExited, Failure());

        string Failure() => $"PgBouncer does not start:\n{_output.All}";
    }

    private async Task<bool> IsListeningAsync()
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, _port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
