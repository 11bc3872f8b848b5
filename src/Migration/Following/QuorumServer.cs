using System.Net.Sockets;
using Coordination.Inspection.Servers;

namespace Coordination.Migration.Following;

/// <summary>A server of a ZooKeeper ensemble.</summary>
/// <param name="Host">Its name or address.</param>
/// <param name="QuorumPort">The port on which it listens while it is the leader.</param>
/// <param name="ElectionPort">The port on which it listens as long as it runs.</param>
internal sealed record QuorumServer(string Host, int QuorumPort, int ElectionPort)
{
    /// <summary>The server in the form that <see cref="ParseAll"/> reads.</summary>
    public string Line => $"server.0={this}:{ElectionPort}";

    /// <summary>Finds the servers in lines such as <c>server.1=host:2888:3888:participant;2181</c>.</summary>
    /// <param name="config">The lines.</param>
    /// <param name="ownHost">The server whose configuration it is. In containers, it often calls itself 0.0.0.0.</param>
    public static IEnumerable<QuorumServer> ParseAll(string config, string ownHost) =>
        ConfigServers.ParsePeers(config, ownHost)
            .Select(static peer => new QuorumServer(peer.Host, peer.QuorumPort, peer.ElectionPort));

    /// <summary>Connects to one of its ports.</summary>
    /// <exception cref="SocketException">The connection was refused, or has timed out.</exception>
    public async Task<Socket> ConnectAsync(int port, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            // The resolution of a name does not always observe the token.
            await socket.ConnectAsync(Host, port, limit.Token).AsTask().WaitAsync(limit.Token);
            return socket;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw e as SocketException ?? new SocketException((int)SocketError.TimedOut);
        }
    }

    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{QuorumPort}" : $"{Host}:{QuorumPort}";
}
