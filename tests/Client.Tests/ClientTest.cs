using Coordination.Client.Hosting;
using Coordination.Client.Tests.Networks;
using Coordination.Client.Tests.Protected;
using Coordination.Protocol;
using Microsoft.Extensions.Hosting;

namespace Coordination.Client.Tests;

/// <summary>Shared parts of the tests with a running client.</summary>
[Collection(ServersCollection.Name)]
public abstract class ClientTest(Servers servers)
{
    protected static TimeSpan Soon => Servers.Soon;

    /// <summary>An identity of the test's clients, for an ACL that restricts them.</summary>
    protected static Identity OwnIdentity => AccessOf(ServerKind.Silo) is null ? Identity.Anyone : ProtectedAccess.Owner;

    protected SiloProcess Server(ServerKind kind) => servers[kind];

    /// <summary>The address of a server's client port. The silo of <see cref="ServerKind.Grains"/> has one, too.</summary>
    protected string HostAndPort(ServerKind kind) => servers.EndPoint(kind).ToString();

    /// <summary>A connection to a server that the test can interrupt.</summary>
    protected TestNetwork Network(ServerKind kind) => AccessOf(kind)?.Network(servers.EndPoint(kind)) ?? servers.Network(kind);

    /// <summary>Registers the client of an application.</summary>
    protected void AddClient(IHostApplicationBuilder builder, ServerKind kind)
    {
        builder.Configuration["Coordination:Client:SessionTimeout"] = "00:00:40";
        if (AccessOf(kind) is { } access)
        {
            access.AddClient(builder);
            return;
        }
        builder.Configuration["ConnectionStrings:Coordination"] = HostAndPort(kind);
        builder.AddCoordinationClient("Coordination");
    }

    /// <summary>Options for a client of a server, with the transport of its kind.</summary>
    protected CoordinationClientOptions Options(ServerKind kind, string root = "", TimeSpan? sessionTimeout = null)
    {
        var options = Options(HostAndPort(kind) + root, sessionTimeout);
        if (AccessOf(kind) is { } access)
            return access.Connect(options, root);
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
    protected internal static string NewPath() => TestApplication.Current.Value?.NewPath() ?? $"/test-{Guid.NewGuid():n}";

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

    // See ProtectedApplicationTests.
    private static ProtectedAccess? AccessOf(ServerKind kind) =>
        kind == ServerKind.Silo ? TestApplication.Current.Value?.Access : null;
}
