using System.Net.Sockets;
using Coordination.ZooKeeperFrontend.Tests.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

/// <summary>Clients with and without TLS on the client port.</summary>
public sealed class PortUnificationTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Client_port_accepts_both_and_checks_certificates()
    {
        await using var server = await TlsServer.StartAsync(
            "--client-port-unification", "true", "--secure-client-port", "0", "--connect-timeout", "60000",
            "--tls-handshake-timeout", "60000");
        var port = server.Process.ClientEndPoint;
        using var silent = new TcpClient();
        await silent.ConnectAsync(port);
        using var certificate = server.Authority.Sign("CN=worker");
        using var tunnel = new TlsTunnel(port, certificate);
        await using var encrypted = await RawZooKeeperClient.ConnectAsync(tunnel.EndPoint);
        Assert.Contains(new ClientInfo("x509", "CN=worker"), (await encrypted.WhoAmIAsync()).Value);
        await using var plain = await RawZooKeeperClient.ConnectAsync(port);
        Assert.Equal("ip", Assert.Single((await plain.WhoAmIAsync()).Value).Scheme);
        Assert.Equal("imok", await FourLetterWord.AskAsync(port, "ruok", RunningSilo.Soon));

        using var anonymous = new TlsTunnel(port, null);
        await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(anonymous.EndPoint));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Silent_connection_is_closed_after_the_connect_timeout()
    {
        await using var server = await TlsServer.StartAsync(
            "--client-port-unification", "true", "--secure-client-port", "0", "--connect-timeout", "3000");
        using var silent = new TcpClient();
        await silent.ConnectAsync(server.Process.ClientEndPoint);
        await server.Process.ExpectOutputAsync("no connect request within 3 s");
    }

    [Fact]
    public void Option_needs_a_certificate() => Assert.Contains(
        "--client-port-unification needs --tls-certificate", RejectedOptions.MessageFor(["--client-port-unification", "true"]));
}
