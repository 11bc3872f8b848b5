using Coordination.Client.Tests.Networks;

namespace Coordination.Client.Tests;

/// <summary>Shared parts of the tests with a running client.</summary>
[Collection(ServersCollection.Name)]
public abstract class ClientTest(Servers servers)
{
    protected static TimeSpan Soon => Servers.Soon;

    protected SiloProcess Server(ServerKind kind) => servers[kind];

    /// <summary>The address of a server's client port. The silo of <see cref="ServerKind.Grains"/> has one, too.</summary>
    protected string HostAndPort(ServerKind kind) => servers.EndPoint(kind).ToString();

    /// <summary>A connection to a server that the test can interrupt.</summary>
    protected TestNetwork Network(ServerKind kind) => servers.Network(kind);

    /// <summary>Options for a client of a server, with the transport of its kind.</summary>
    protected CoordinationClientOptions Options(ServerKind kind, string root = "", TimeSpan? sessionTimeout = null)
    {
        var options = Options(HostAndPort(kind) + root, sessionTimeout);
        return kind == ServerKind.Grains ? options.UseOrleans(servers.Silo.Grains) : options;
    }

    protected static CoordinationClientOptions Options(TestNetwork network, TimeSpan? sessionTimeout = null) =>
        network.Connect(Options(network.Server.ToString(), sessionTimeout));

    protected static CoordinationClientOptions Options(string hostAndPort, TimeSpan? sessionTimeout = null) => new()
    {
        ConnectionString = hostAndPort,
        SessionTimeout = sessionTimeout ?? TimeSpan.FromSeconds(40),
        LongestRetryDelay = TimeSpan.FromMilliseconds(200),
    };

    protected Task<CoordinationClient> ConnectAsync(ServerKind kind) => ConnectAsync(Options(kind));

    protected static Task<CoordinationClient> ConnectAsync(CoordinationClientOptions options) =>
        CoordinationClient.ConnectAsync(options).WaitAsync(Soon);

    /// <summary>A unique path.</summary>
    protected static string NewPath() => $"/test-{Guid.NewGuid():n}";

    /// <summary>Waits until a client has a state.</summary>
    protected static async Task<SessionStateChange> ReachAsync(ICoordinationClient client, SessionState state)
    {
        using var timeout = new CancellationTokenSource(Soon);
        await foreach (var change in client.ReadStatesAsync(timeout.Token))
        {
            if (change.State == state)
                return change;
        }
        throw new InvalidOperationException($"the client was disposed of before it was {state}");
    }
}
