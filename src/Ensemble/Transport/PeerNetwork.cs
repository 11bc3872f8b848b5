using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Sockets;
using Coordination.Consensus;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Servers;

namespace Coordination.Ensemble.Transport;

/// <summary>Keeps a connection to each other server. Either side opens it, so that one known address is enough.</summary>
/// <remarks>Servers that dial each other at the same time keep both connections. Each sends on its newest, and they can disagree
/// on which that is. So what a member's messages show about the member must not be kept in the connection.</remarks>
internal sealed class PeerNetwork(
    MemberId self, Handshakes handshakes, IPeerListener member, MemberLogger log, CancellationToken stopping)
{
    private const int MaxHandshakes = 64;
    private const int MaxConnectionsPerServer = 4;
    // A server that starts connects by itself, so attempts to reach one that is down need not be frequent.
    private const int ChecksBetweenAttempts = 5;

    private readonly ConcurrentDictionary<int, string> _failures = [];
    private readonly ConcurrentDictionary<int, CommitDelay> _delays = [];
    private readonly Dictionary<int, (Task Attempt, long Check)> _attempts = [];
    // The newest first.
    private ImmutableArray<PeerConnection> _connections = [];
    // The connection on which this server sends to the member whose message has arrived last.
    private volatile PeerConnection? _toLastSender;
    private int _handshakes;
    private long _checks;
    private long _lastRejection = long.MinValue / 2;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Queues a message. It is lost if there is no connection.</summary>
    public void Send(Message message)
    {
        foreach (var connection in _connections)
        {
            if (connection.Peer == message.To || message.To == new MemberId(connection.Peer.Server, 0))
            {
                connection.Enqueue(message);
                return;
            }
        }
    }

    public bool IsConnected(MemberId peer) => FindNewest(peer) is not null;

    public void Flush()
    {
        // The member that has proposed a row waits for its own disk, so it receives the row first.
        _toLastSender?.Flush();
        foreach (var connection in _connections)
            connection.Flush();
    }

    /// <summary>Checks the connections, and opens missing ones. One thread calls it regularly.</summary>
    /// <param name="servers">The known addresses of each other server.</param>
    public void Check(ILookup<int, EnsembleServer> servers)
    {
        _checks++;
        foreach (var connection in _connections)
            connection.Check();
        foreach (var addresses in servers)
        {
            bool isWaiting = _attempts.TryGetValue(addresses.Key, out var last)
                && (!last.Attempt.IsCompleted || _checks - last.Check < ChecksBetweenAttempts);
            if (!isWaiting && !_connections.Any(connection => connection.Peer.Server == addresses.Key))
                _attempts[addresses.Key] = (Task.Run(() => ConnectAsync(addresses), CancellationToken.None), _checks);
        }
        Flush();
    }

    /// <summary>Accepts connections until the member stops.</summary>
    /// <param name="listener">The socket of the port for other servers.</param>
    /// <param name="takeOver">Takes over a connection that is not for messages.</param>
    public async Task ListenAsync(Socket listener, Action<FrameStream, Hello> takeOver)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var socket = await listener.AcceptAsync(stopping);
                _ = Task.Run(() => AcceptAsync(socket, takeOver), CancellationToken.None);
            }
            catch (Exception failure) when (FrameStream.IsConnectionFailure(failure))
            {
                // The process may have no file descriptor left.
                await Task.Delay(TimeSpan.FromMilliseconds(100), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Closes the connections on another thread, because that can call the member.</summary>
    public void Disconnect(MemberId peer)
    {
        foreach (var connection in _connections.Where(connection => connection.Peer == peer))
            _ = Task.Run(() => connection.Close("its report shows another history or ensemble"), CancellationToken.None);
    }

    public void Close()
    {
        foreach (var connection in _connections)
            connection.Close("this server stops");
    }

    private PeerConnection? FindNewest(MemberId peer)
    {
        foreach (var connection in _connections)
        {
            if (connection.Peer == peer)
                return connection;
        }
        return null;
    }

    private async Task ConnectAsync(IGrouping<int, EnsembleServer> addresses)
    {
        try
        {
            var (frames, peer) = await handshakes.ConnectAsync(addresses, Purpose.Messages, stopping);
            _ = ServeAsync(frames, peer.From);
        }
        catch (IOException failure)
        {
            if (_failures.GetValueOrDefault(addresses.Key) != failure.Message)
                log.CannotConnect(addresses.Key, _failures[addresses.Key] = failure.Message);
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }

    private async Task AcceptAsync(Socket socket, Action<FrameStream, Hello> takeOver)
    {
        var remote = socket.RemoteEndPoint;
        try
        {
            if (Interlocked.Increment(ref _handshakes) > MaxHandshakes)
                throw new IOException($"more than {MaxHandshakes} connections are not authenticated yet");
            var (frames, peer) = await handshakes.AcceptAsync(socket, stopping);
            if (peer.Purpose != Purpose.Messages)
                takeOver(frames, peer);
            else
                _ = ServeAsync(frames, peer.From);
        }
        catch (Exception failure) when (FrameStream.IsConnectionFailure(failure))
        {
            socket.Dispose();
            long now = Environment.TickCount64;
            if (!stopping.IsCancellationRequested && now - Volatile.Read(ref _lastRejection) >= 60_000)
            {
                Volatile.Write(ref _lastRejection, now);
                log.Rejected(remote, failure.Message);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _handshakes);
        }
    }

    private async Task ServeAsync(FrameStream frames, MemberId peer)
    {
        var delay = _delays.GetOrAdd(peer.Server, _ => new CommitDelay(Time));
        var connection = new PeerConnection(frames, self, peer, delay, Time);
        ImmutableInterlocked.Update(ref _connections, all => all.Insert(0, connection));
        foreach (var surplus in _connections.Where(other => other.Peer.Server == peer.Server).Skip(MaxConnectionsPerServer))
            surplus.Close("it has opened newer connections");
        if (_failures.TryRemove(peer.Server, out _))
            log.Connected(peer.Server);
        member.Connected(peer);
        string reason = await connection.ReceiveAsync(
            messages =>
            {
                _toLastSender = FindNewest(peer);
                member.Deliver(messages);
            },
            stopping);
        ImmutableInterlocked.Update(ref _connections, all => all.Remove(connection));
        if (stopping.IsCancellationRequested || FindNewest(peer) is not null)
            return;
        member.Disconnected(peer);
        log.Disconnected(peer.Server, _failures[peer.Server] = reason);
    }
}
