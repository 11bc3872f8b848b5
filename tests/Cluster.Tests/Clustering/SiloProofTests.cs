using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Coordination.Ensemble.Transport;
using Orleans.Runtime;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Who may use the silo port without <c>--silo-tls</c>.</summary>
[Trait("Length", "long")]
public sealed class SiloProofTests
{
    // The first bytes of an Orleans preamble. A silo that accepts the connection responds with its own preamble.
    private static readonly byte[] s_plainStart = [100, 0];
    private static readonly byte[] s_accessDenied = [0x15, 3, 3, 0, 2, 2, 49];

    [Theory]
    [ClusteredModes]
    public async Task Silos_form_a_cluster_and_reject_peers_without_their_key(ClusterMode mode)
    {
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts);
        await Task.WhenAll(cluster.Silos.Select(static silo => silo.WaitUntilStartedAsync()));
        var port = cluster.SiloPorts[0];

        await ExpectRejectionAsync(port);
        await cluster.Silos[0].ExpectOutputAsync("it does not prove that it is a silo of this cluster");
        Assert.False(await IsAcceptedAsync(port, new SecretTls("the secret of another ensemble")));
        Assert.False(await IsAcceptedAsync(port, key: null));
        if (cluster is EnsembleCluster ensemble)
            Assert.True(await IsAcceptedAsync(port, new SecretTls((await File.ReadAllTextAsync(ensemble.SecretFile)).Trim())));

        await ExpectOneOrleansClusterAsync(cluster);
    }

    [Fact]
    public async Task Standalone_silo_accepts_no_peer()
    {
        int port = FreePort.Take();
        await using var silo = await SiloProcess.StartAsync(new SiloOptions { Arguments = ["--silo-port", $"{port}"] });
        await silo.WaitUntilStartedAsync();
        await ExpectRejectionAsync(new IPEndPoint(IPAddress.Loopback, port));
        await silo.ExpectOutputAsync("this silo belongs to no cluster");
    }

    [Fact]
    public async Task Ensemble_without_a_secret_rejects_a_peer_on_another_machine()
    {
        await using var networks = await SiloNetworks.MakeAsync(1);
        var port = new IPEndPoint(networks.ClientAddressOf(0), FreePort.Take());
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            NetworkNamespace = networks.NamespaceOf(0),
            ClientAddress = port.Address,
            Arguments = [.. WithoutSecret(port.Port), "--silo-address", $"{port.Address}"],
        });
        await silo.WaitUntilStartedAsync();
        await ExpectRejectionAsync(port);
        await silo.ExpectOutputAsync("silos on other machines need --ensemble-secret-file");
    }

    /// <summary>Returns the arguments for an ensemble of one server that has no secret.</summary>
    internal static string[] WithoutSecret(int siloPort) =>
    [
        "--ensemble", $"1=127.0.0.1:{FreePort.Take()}", "--server-id", "1", "--no-founding", "false",
        "--silo-port", $"{siloPort}", "--gateway-port", "0",
    ];

    /// <summary>Expects that a peer without a proof receives only the rejection.</summary>
    internal static async Task ExpectRejectionAsync(IPEndPoint siloPort)
    {
        using var peer = await ConnectWithoutProofAsync(siloPort);
        using var received = new MemoryStream();
        await Wait.ForAsync(peer.GetStream().CopyToAsync(received));
        Assert.Equal(s_accessDenied, received.ToArray());
    }

    // The other silos learn of a new one by gossip, shortly after its start.
    private static async Task ExpectOneOrleansClusterAsync(ITestCluster cluster)
    {
        await using var client = await OrleansClient.ConnectAsync(cluster);
        await Wait.UntilAsync(async () => (await client.SilosAsync()).Count(static status => status == SiloStatus.Active) == 3);
    }

    private static async Task<TcpClient> ConnectWithoutProofAsync(IPEndPoint siloPort)
    {
        var peer = new TcpClient();
        await peer.ConnectAsync(siloPort);
        await peer.GetStream().WriteAsync(s_plainStart);
        return peer;
    }

    // A silo writes first on a connection that it accepts.
    internal static async Task<bool> IsAcceptedAsync(IPEndPoint siloPort, SecretTls? key)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var socket = new TcpClient();
        await socket.ConnectAsync(siloPort, timeout.Token);
        await using var stream = new SslStream(socket.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "ensemble",
            ApplicationProtocols = [new SslApplicationProtocol("Orleans1")],
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
        };
        key?.Configure(options);
        try
        {
            await stream.AuthenticateAsClientAsync(options, timeout.Token);
            return await stream.ReadAsync(new byte[1], timeout.Token) > 0;
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            return false;
        }
    }
}
