using System.Net;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Ensemble.Servers;
using Coordination.Ensemble.Transport;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>The cause that a server names for a failed handshake.</summary>
public sealed class HandshakeFailureTests
{
    private static readonly SecretTls s_secret = new("the secret of this ensemble");

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Closed_connection_is_blamed_on_neither_the_secret_nor_ZooKeeper(bool hasSecret, bool expectsZooKeeper)
    {
        var own = new Handshakes(new MemberId(1, 11), "c", hasSecret ? s_secret : null) { ExpectsZooKeeper = expectsZooKeeper };
        string message = await FailToConnectAsync(own, static socket =>
        {
            socket.Shutdown(SocketShutdown.Send);
            return Task.CompletedTask;
        });
        Assert.EndsWith(": the connection was closed during the handshake", message);
    }

    [Fact]
    public async Task Certificate_of_another_secret_is_blamed_on_the_secret()
    {
        var other = new Handshakes(new MemberId(2, 22), "c", new SecretTls("the secret of another ensemble"));
        string message = await FailToConnectAsync(
            new Handshakes(new MemberId(1, 11), "c", s_secret),
            socket => Assert.ThrowsAsync<IOException>(() => other.AcceptAsync(socket, CancellationToken.None)));
        Assert.Contains("Do both servers have the same --ensemble-secret-file", message);
    }

    [Fact]
    public async Task Earlier_version_of_the_protocol_is_rejected_with_the_way_to_upgrade()
    {
        var hello = new Hello(Hello.CurrentVersion - 1, "c", new MemberId(2, 22), Purpose.Messages);
        string message = await FailToConnectAsync(new Handshakes(new MemberId(1, 11), "c", tls: null), async socket =>
        {
            using var frames = new FrameStream(new NetworkStream(socket));
            await frames.WriteFrameAsync(hello.Write, CancellationToken.None);
        });
        Assert.EndsWith($"it {UnsupportedSiloException.Advice}", message);
    }

    private static async Task<string> FailToConnectAsync(Handshakes own, Func<Socket, Task> answer)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        var server = new EnsembleServer(2, "127.0.0.1", ((IPEndPoint)port.LocalEndpoint).Port, 0, SiloRole.Participant, "");
        var connecting = own.ConnectAsync([server], Purpose.Messages, timeout.Token);
        using var socket = await port.AcceptSocketAsync(timeout.Token);
        await answer(socket);
        return (await Assert.ThrowsAsync<IOException>(() => connecting)).Message;
    }
}
