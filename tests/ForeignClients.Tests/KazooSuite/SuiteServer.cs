using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>The server that kazoo's tests share, which some of them stop and run again.</summary>
/// <remarks>Configured as kazoo's harness does, as far as its tests notice.</remarks>
public class SuiteServer : IAsyncLifetime
{
    private static readonly TimeSpan s_longestStop = TimeSpan.FromSeconds(60);

    // Those of kazoo's harness, as its tests know them.
    private const string Users = """
        Server {
            org.apache.zookeeper.server.auth.DigestLoginModule required
            user_super="super_secret"
            user_jaasuser="jaas_password";
        };
        """;

    private const string SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

    private readonly TemporaryDirectory _directory = new();
    private readonly TcpListener _control = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();
    private IReadOnlyList<SiloProcess> _servers = [];
    private Task? _controlled;

    public string Addresses => string.Join(',', _servers.Select(static server => server.HostAndPort));

    /// <summary>The file with the tests that are not run.</summary>
    public virtual string LeftOut => "left-out.txt";

    /// <summary>Where the adapter asks for the server to be stopped, and to be run again.</summary>
    public string ControlPort =>
        ((IPEndPoint)_control.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);

    public async Task InitializeAsync()
    {
        string users = _directory.Combine("jaas.conf");
        await File.WriteAllTextAsync(users, Users);
        _servers = await StartAsync(
            TimeSpan.FromSeconds(2),
            [
                "--four-letter-words", "*", "--max-client-connections", "0", "--super-digest", SuperDigest,
                "--sasl-users-file", users,
            ]);
        _control.Start();
        _controlled = AnswerAsync(_stopping.Token);
    }

    public virtual async Task DisposeAsync()
    {
        await _stopping.CancelAsync();
        if (_controlled is not null)
            await _controlled;
        _control.Dispose();
        _stopping.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
        _directory.Dispose();
    }

    protected virtual async Task<IReadOnlyList<SiloProcess>> StartAsync(TimeSpan tick, IReadOnlyList<string> arguments) =>
        [await SiloProcess.StartAsync(new SiloOptions { TickTime = tick, Arguments = arguments })];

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
                    await _servers.Single(server => server.HostAndPort == address).TerminateAsync(s_longestStop);
                    return "done";
                case ["run", var address]:
                    await _servers.Single(server => server.HostAndPort == address).StartAgainAsync();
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
}
