using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Coordination.Grains.Messages;
using Orleans.Runtime;
using ConnectionFailedException = Orleans.Runtime.Messaging.ConnectionFailedException;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Authentication on the silo port and the gateway port with <c>--silo-tls</c>.</summary>
[Trait("Length", "long")]
public sealed class SiloTlsTests
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Only_valid_certificates_can_connect()
    {
        await using var silos = await TlsCluster.StartAsync();
        using var certificate = silos.Authority.SignFor(TlsCluster.ClientName);
        await using var client = await silos.ConnectAsync(certificate);
        Assert.Equal([SiloStatus.Active, SiloStatus.Active], await client.SilosAsync());
        await client.Znode("/node").CreateAsync(new ZnodeCreation([1]));

        using var wrongName = silos.Authority.SignFor("client.other");
        using var wildcard = silos.Authority.SignFor($"*.{TlsCluster.Name}");
        using var otherAuthority = new TestAuthority("ZooKeeper clients");
        using var wrongAuthority = otherAuthority.SignFor(TlsCluster.ClientName);
        foreach (var wrong in (X509Certificate2?[])[null, wrongName, wildcard, wrongAuthority])
            await Assert.ThrowsAsync<ConnectionFailedException>(() => silos.ConnectAsync(wrong));
        await Assert.ThrowsAsync<ConnectionFailedException>(() => silos.ConnectWithoutTlsAsync());
        // Clients check the name of the silo too.
        await Assert.ThrowsAsync<ConnectionFailedException>(() => silos.ConnectAsync(certificate, "silo.other"));
        Assert.Equal([1], (await client.Znode("/node").GetAsync()).Data);
    }

    [Fact]
    public async Task Client_certificate_gives_no_access_to_the_silo_port()
    {
        await using var silos = await TlsCluster.StartAsync();
        using var siloCertificate = silos.Authority.SignFor(TlsCluster.SiloName);
        using var clientCertificate = silos.Authority.SignFor(TlsCluster.ClientName);
        Assert.True(await IsAcceptedAsync(silos, siloCertificate));
        Assert.False(await IsAcceptedAsync(silos, clientCertificate));
        using var forging = silos.Authority.SignName("a\r\n\u001b[2J\u2028forged");
        Assert.False(await IsAcceptedAsync(silos, forging));
        await silos.Cluster.Silos[0].ExpectOutputAsync(@"a\u000d\u000a\u001b[2J\u2028forged");
        Assert.DoesNotContain("\u001b[2J", silos.Cluster.Silos[0].Output, StringComparison.Ordinal);

        var intruder = silos.Cluster.Launch();
        await intruder.ExpectOutputAsync("Failed to get ping responses from 2 of 2 active silos");
        await silos.Cluster.Silos[0].ExpectOutputAsync(
            $"invalid certificate CN={TlsCluster.ClientName}: it has no subject alternative name {TlsCluster.SiloName}");
        await using var client = await silos.ConnectAsync(clientCertificate);
        Assert.Equal(2, (await client.SilosAsync()).Count(static status => status == SiloStatus.Active));
    }

    // A silo writes first on a connection that it accepts.
    private static async Task<bool> IsAcceptedAsync(TlsCluster silos, X509Certificate2 certificate)
    {
        using var timeout = new CancellationTokenSource(s_maxWait);
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, silos.SiloPort, timeout.Token);
        await using var stream = new SslStream(socket.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
            ApplicationProtocols = [new SslApplicationProtocol("Orleans1")],
        };
        silos.Authenticate(options);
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
