using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Coordination.Testing;

/// <summary>A PgBouncer or a Pgpool-II in front of PostgreSQL.</summary>
public sealed class Pooler : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();
    private readonly int _port = FreePort.Take();
    private ChildProcess? _process;

    private Pooler()
    {
    }

    public IPEndPoint EndPoint => new(IPAddress.Loopback, _port);

    public string ConnectionString => $"Host=127.0.0.1;Port={_port};Username=coordination;Database=postgres";

    /// <summary>Starts PgBouncer and waits until it accepts connections.</summary>
    /// <param name="server">The server behind it.</param>
    /// <param name="mode">Its <c>pool_mode</c>.</param>
    /// <param name="poolSize">The most sessions that it opens.</param>
    /// <param name="rotates">Whether it uses its idle sessions in turn, instead of the last one.</param>
    public static Task<Pooler> StartPgBouncerAsync(
        PostgresServer server, string mode = "session", int poolSize = 50, bool rotates = false) => StartAsync(
        "/usr/sbin/pgbouncer", "pgbouncer", [], (port, _) => string.Create(CultureInfo.InvariantCulture,
            $"""
            [databases]
            postgres = host=127.0.0.1 port={server.Port} user=coordination

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = any
            pool_mode = {mode}
            default_pool_size = {poolSize}
            server_round_robin = {(rotates ? 1 : 0)}

            """));

    /// <summary>Starts Pgpool-II with its default load balancing, and waits until it accepts connections.</summary>
    /// <param name="primary">The first server behind it.</param>
    /// <param name="standby">The second server.</param>
    /// <param name="settings">Further lines of its configuration.</param>
    public static Task<Pooler> StartPgpoolAsync(PostgresServer primary, PostgresServer standby, string settings) => StartAsync(
        "/usr/sbin/pgpool", "pgpool2", ["-n", "-F", "/dev/null", "-f"],
        (port, folder) => string.Create(CultureInfo.InvariantCulture,
            $"""
            backend_clustering_mode = 'streaming_replication'
            listen_addresses = '127.0.0.1'
            port = {port}
            pcp_listen_addresses = ''
            pid_file_name = '{folder}/pid'
            socket_dir = '{folder}'
            pcp_socket_dir = '{folder}'
            wd_ipc_socket_dir = '{folder}'
            logdir = '{folder}'
            pool_passwd = ''
            sr_check_user = 'coordination'
            backend_hostname0 = '127.0.0.1'
            backend_port0 = {primary.Port}
            backend_weight0 = 1
            backend_hostname1 = '127.0.0.1'
            backend_port1 = {standby.Port}
            backend_weight1 = 1
            {settings}

            """));

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Terminate();
            await _process.WaitForExitAsync(s_timeout);
            await _process.DisposeAsync();
        }
        _directory.Dispose();
    }

    // The last argument of the program is the file that configure returns for a port and a folder.
    private static async Task<Pooler> StartAsync(
        string program, string package, string[] arguments, Func<int, string, string> configure)
    {
        if (!File.Exists(program))
            throw new MissingProgramException(Path.GetFileName(program), package);
        var started = new Pooler();
        try
        {
            await started.StartProcessAsync(program, arguments, configure);
            return started;
        }
        catch
        {
            await started.DisposeAsync();
            throw;
        }
    }

    private async Task StartProcessAsync(string program, string[] arguments, Func<int, string, string> configure)
    {
        ServerUser.Open(_directory);
        string configuration = _directory.Combine("pooler.conf");
        await File.WriteAllTextAsync(configuration, configure(_port, _directory.Path));
        _process = new ChildProcess(ServerUser.StartInfo(program, [.. arguments, configuration]));
        await Wait.UntilAsync(async () => _process.HasExited || await IsListeningAsync(), Failure);
        Assert.False(_process.HasExited, Failure());

        string Failure() => $"the pooler does not start:\n{_process.Output}";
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
