using System.Net.Sockets;

namespace Coordination.ZooKeeperFrontend.Tests.Tls;

[Trait("Length", "long")]
public sealed class HandshakeLimitTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Connection_beyond_the_outstanding_handshakes_is_closed()
    {
        await using var server = await TlsServer.StartAsync(120_000, "--tls-outstanding-handshakes", "1");
        using var certificate = server.Authority.Sign("CN=worker");
        using (var silent = new TcpClient())
        {
            await silent.ConnectAsync(server.EndPoint);
            await WaitForAsync("zk_outstanding_tls_handshake\t1");
            using var rejected = server.Tunnel(certificate);
            await Assert.ThrowsAsync<ConnectionLostException>(() => RawZooKeeperClient.ConnectAsync(rejected.EndPoint));
            await WaitForAsync("zk_tls_handshake_exceeded\t1");
        }
        await WaitForAsync("zk_outstanding_tls_handshake\t0");
        using var tunnel = server.Tunnel(certificate);
        await using var client = await RawZooKeeperClient.ConnectAsync(tunnel.EndPoint);
        Assert.True((await client.ExistsAsync("/")).IsOk);

        Task WaitForAsync(string line) => Wait.UntilAsync(
            async () => (await FourLetterWord.AskAsync(server.Process.ClientEndPoint, "mntr", Wait.Timeout)).Contains(line), line);
    }
}
