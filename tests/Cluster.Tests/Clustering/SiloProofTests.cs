using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Coordination.Cluster.Tests.Upgrading;
using Coordination.Ensemble.Transport;
using Orleans.Runtime;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Who may use the silo port without <c>--silo-tls</c>.</summary>
[Trait("Length", "long")]
public sealed class SiloProofTests
{
    private const string Finding = "open-silo-port";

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
        Assert.DoesNotContain(Finding, await DiagnoseAsync(cluster.Silos[0]));
    }

    [Theory]
    [InlineData(ClusterMode.Ensemble)]
    [InlineData(ClusterMode.LogGrain)]
    public async Task Peers_need_no_proof_only_while_a_released_silo_runs(ClusterMode mode)
    {
        var released = (await ReleasedVersion.LatestAsync()).Silo;
        await using var cluster = await TestCluster.StartAsync(mode, ClusterOptions.LongTimeouts with { Version = released });
        await ReplaceAsync(0, SiloVersion.Current);
        await ReplaceAsync(1, SiloVersion.Current);
        await ExpectOpenUntilAsync(() => ReplaceAsync(2, SiloVersion.Current));

        await ReplaceAsync(2, released);

        await ExpectOneOrleansClusterAsync(cluster);
        await ExpectOpenUntilAsync(cluster.Silos[2].KillAsync);
        Assert.DoesNotContain("Starting only Orleans again", cluster.Output);

        async Task ExpectOpenUntilAsync(Func<Task> endReleasedSilo)
        {
            await Wait.UntilAsync(async () => (await DiagnoseAsync(cluster.Silos[0])).Contains(Finding));
            using var stranger = await ConnectWithoutProofAsync(cluster.SiloPorts[0]);
            byte[] first = new byte[s_accessDenied.Length];
            await Wait.ForAsync(stranger.GetStream().ReadExactlyAsync(first).AsTask());
            Assert.NotEqual(s_accessDenied, first);
            var closing = Record.ExceptionAsync(() => stranger.GetStream().CopyToAsync(Stream.Null));
            Assert.Contains(Finding, await DiagnoseAsync(cluster.Silos[0]));
            Assert.False(closing.IsCompleted);

            await endReleasedSilo();

            Assert.True(await closing.WaitAsync(3 * cluster.Options.Lease) is null or IOException);
            await ExpectRejectionAsync(cluster.SiloPorts[0]);
            Assert.DoesNotContain(Finding, await DiagnoseAsync(cluster.Silos[0]));
        }

        async Task ReplaceAsync(int index, SiloVersion version)
        {
            var silo = cluster.Silos[index];
            Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
            silo.Version = version;
            await silo.StartAgainAsync();
            await silo.WaitUntilStartedAsync();
        }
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

    private static async Task<string> DiagnoseAsync(SiloProcess silo) =>
        (await ToolRun.RunAsync(silo.HostAndPort, "status", "-o", "json")).Text;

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
