using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Coordination.Consensus;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Servers;
using Coordination.Protocol;
using Coordination.Storage;

namespace Coordination.Ensemble.Transport;

/// <summary>Opens and accepts connections between members, and authenticates the other side.</summary>
/// <param name="cluster">The name that both sides must have.</param>
/// <param name="tls">Null for connections without encryption, which never leave the machine.</param>
/// <param name="screen">Null to announce nothing, and to accept every authenticated server.</param>
internal sealed class Handshakes(MemberId self, string cluster, PeerTls? tls, IPeerScreen? screen = null)
{
    private const string Hint =
        "Do both servers have the same --ensemble-secret-file, or certificates of the same authority for the name silo.CLUSTER?";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether the other servers may still be ZooKeeper's, so that a failure need not be one of the secret.</summary>
    public bool ExpectsZooKeeper { get; init; }

    /// <summary>Tries the addresses that are known for a server, one after the other.</summary>
    /// <exception cref="IOException">No address leads to that server. The message says why.</exception>
    public async Task<(FrameStream Frames, Hello Peer)> ConnectAsync(
        IEnumerable<EnsembleServer> addresses, Purpose purpose, CancellationToken cancellationToken)
    {
        var reasons = new List<string>();
        foreach (var server in addresses)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(_timeout);
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            try
            {
                if (tls is null && !server.IsLoopback)
                    throw new IOException("connections to other machines need --ensemble-secret-file or --silo-tls");
                // The resolution of a name does not always observe the token.
                await socket.ConnectAsync(server.Host, server.Port, timeout.Token).AsTask().WaitAsync(timeout.Token);
                var (frames, peer) = await GreetAsync(socket, dialled: server.Id, purpose, timeout.Token);
                return peer.From.Server == server.Id ? (frames, peer) : throw new IOException($"it is server {peer.From.Server}");
            }
            catch (Exception failure) when (FrameStream.IsConnectionFailure(failure))
            {
                socket.Dispose();
                cancellationToken.ThrowIfCancellationRequested();
                reasons.Add($"{server.Address}: {(timeout.IsCancellationRequested ? "no response" : failure.Message)}");
            }
        }
        throw new IOException(reasons.Count > 0 ? string.Join("; ", reasons) : "its address is not known");
    }

    /// <exception cref="IOException">The other side is no member. The caller closes the socket.</exception>
    public async Task<(FrameStream Frames, Hello Peer)> AcceptAsync(Socket socket, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_timeout);
        if (ExpectsZooKeeper && await IsZooKeeperAsync(socket, timeout.Token))
            throw new IOException("it is a ZooKeeper server that looks for its leader");
        return await GreetAsync(socket, dialled: null, Purpose.Messages, timeout.Token);
    }

    // A learner of ZooKeeper begins with FOLLOWERINFO, OBSERVERINFO or its login. No frame of a silo is that short or that long.
    private static async Task<bool> IsZooKeeperAsync(Socket socket, CancellationToken cancellationToken)
    {
        byte[] first = new byte[sizeof(int)];
        await socket.ReceiveAsync(first, SocketFlags.Peek, cancellationToken);
        return first is [0, 0, 0, 11 or 16] or [(byte)'Z', (byte)'K', (byte)'S', (byte)'A'];
    }

    // A socket for both families reports 127.0.0.2 as ::ffff:127.0.0.2, which .NET does not count as loopback.
    private static bool IsLoopback(IPAddress address) =>
        IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    private async Task<(FrameStream, Hello)> GreetAsync(
        Socket socket, int? dialled, Purpose purpose, CancellationToken cancellationToken)
    {
        socket.NoDelay = true;
        SendQueue.LimitUnsentBytes(socket);
        if (tls is null && socket.RemoteEndPoint is IPEndPoint { Address: var remote } && !IsLoopback(remote))
            throw new IOException("connections of other machines need --ensemble-secret-file or --silo-tls");
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (tls is not null)
            {
                // The handshake computes for milliseconds, which must not delay the thread that polls the sockets.
                await Task.Yield();
                var encrypted = new SslStream(stream);
                stream = encrypted;
                await tls.AuthenticateAsync(encrypted, isServer: dialled is null, cancellationToken);
            }
            var frames = new FrameStream(stream);
            var hello = new Hello(Hello.CurrentVersion, cluster, self, purpose) { Introduction = screen?.Introduce() };
            await frames.WriteFrameAsync(hello.Write, cancellationToken);
            var peer = Hello.Read((await frames.ReadAsync(Hello.MaxLength, cancellationToken)).Span);
            if (peer.Cluster != cluster)
                throw new WrongPeerException($"its --cluster is not {cluster}");
            if (peer.Version < Hello.CurrentVersion)
                throw new WrongPeerException($"it {UnsupportedSiloException.Advice}");
            // Before the ids are compared, since a successor can have other ids at the same addresses.
            await ScreenAsync(frames, new NewPeer(peer.From, peer.Introduction, dialled), cancellationToken);
            if (peer.From.Server == self.Server)
                throw new WrongPeerException($"it has the id of this server, {self.Server}");
            return (frames, peer);
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException or MalformedRecordException)
        {
            await stream.DisposeAsync();
            throw new IOException(Explain(failure), failure);
        }
    }

    // A silo with another secret presents a certificate, or answers in another protocol. A closed connection shows no cause:
    // ZooKeeper closes it, but so does a healthy silo that stops, has too many handshakes, or has waited too long for this one.
    private string Explain(Exception failure) => failure switch
    {
        WrongPeerException => failure.Message,
        IOException => "the connection was closed during the handshake",
        MalformedRecordException when ExpectsZooKeeper => "it does not answer like a silo, and is probably still ZooKeeper",
        _ => $"{failure.Message.TrimEnd('.')}. {Hint}{(ExpectsZooKeeper ? " Or is it still ZooKeeper, with sslQuorum?" : "")}",
    };

    private async Task ScreenAsync(FrameStream frames, NewPeer peer, CancellationToken cancellationToken)
    {
        if (screen is null)
            return;
        var own = screen.Examine(peer);
        var received = Objection.None;
        if (peer.Introduction is not null)
        {
            await frames.WriteFrameAsync(buffer => buffer.WriteByte((byte)own), cancellationToken);
            var frame = await frames.ReadAsync(Hello.MaxLength, cancellationToken);
            received = (Objection)new JuteReader(frame.Span).ReadByte();
        }
        if (screen.Conclude(peer, own, received) is { } reason)
            throw new WrongPeerException(reason);
    }

    private sealed class WrongPeerException(string message) : IOException(message);
}
