using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>The silos that kazoo's tests share, which some of them stop and run again.</summary>
/// <remarks>Configured as kazoo's harness does, as far as its tests notice.</remarks>
public abstract class SuiteCluster(ClusterMode mode, SecuredPort? secured = null) : IAsyncLifetime
{
    private static readonly TimeSpan s_longestStop = TimeSpan.FromSeconds(60);

    // Those of kazoo's harness, as its tests know them, and that of secured.py.
    private const string Users = """
        Server {
            org.apache.zookeeper.server.auth.DigestLoginModule required
            user_super="super_secret"
            user_secured="secret"
            user_jaasuser="jaas_password";
        };
        """;

    private const string SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

    private readonly TemporaryDirectory _directory = new();
    private readonly TcpListener _control = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private ITestCluster? _cluster;
    private Task? _controlled;

    public string Addresses => secured?.HostAndPort ?? string.Join(',', _cluster!.EndPoints);

    /// <summary>Further variables of the tests.</summary>
    public Dictionary<string, string> Environment => secured?.Environment ?? [];

    /// <summary>The files with the tests that are not run.</summary>
    public string[] LeftOut => mode == ClusterMode.Ensemble ? ["left-out-of-ensemble.txt"]
        : secured is null ? ["left-out.txt"]
        : ["left-out.txt", "left-out-of-secured.txt"];

    /// <summary>Where the adapter asks for the server to be stopped, and to be run again.</summary>
    public string ControlPort =>
        ((IPEndPoint)_control.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);

    public async ValueTask InitializeAsync()
    {
        string users = _directory.Combine("jaas.conf");
        await File.WriteAllTextAsync(users, Users);
        // The silo's default timeouts: test_read_only waits only 6 s for a server without a quorum to become read-only.
        _cluster = await TestCluster.StartAsync(mode, new ClusterOptions
        {
            TickTime = ClusterOptions.Default.TickTime,
            Lease = ClusterOptions.Default.Lease,
            Arguments = _ =>
            [
                "--four-letter-words", "*", "--max-client-connections", "0", "--super-digest", SuperDigest,
                "--sasl-users-file", users, .. secured?.TlsArguments ?? [],
            ],
        });
        _control.Start();
        _controlled = AnswerAsync(_stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        if (_controlled is not null)
            await _controlled;
        _control.Dispose();
        _stopping.Dispose();
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _directory.Dispose();
        secured?.Dispose();
    }

    private async Task AnswerAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                using var connection = await _control.AcceptTcpClientAsync(cancellationToken);
                await using var stream = connection.GetStream();
                using var reader = new StreamReader(stream, Encoding.ASCII);
                string answer = await DoAsync(await reader.ReadLineAsync(cancellationToken));
                await stream.WriteAsync(Encoding.ASCII.GetBytes(answer + "\n"), cancellationToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The tests are over.
        }
    }

    private async Task<string> DoAsync(string? word)
    {
        try
        {
            switch (word?.Split(' '))
            {
                case ["stop", var address]:
                    await SiloAt(address).TerminateAsync(s_longestStop);
                    return "done";
                case ["run", var address]:
                    await SiloAt(address).StartAgainAsync();
                    return "done";
                default:
                    return $"unknown word: {word}";
            }
        }
        catch (Exception exception) when (exception is TimeoutException or InvalidOperationException)
        {
            return exception.Message.ReplaceLineEndings(" ");
        }
    }

    private SiloProcess SiloAt(string address) =>
        _cluster!.Silos.Single(silo => (secured?.HostAndPort ?? silo.HostAndPort) == address);

    public sealed class Standalone() : SuiteCluster(ClusterMode.Standalone);

    public sealed class Secured() : SuiteCluster(ClusterMode.Standalone, new SecuredPort());

    public sealed class Ensemble() : SuiteCluster(ClusterMode.Ensemble);
}
