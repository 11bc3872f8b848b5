using System.Net;
using System.Net.Sockets;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.FourLetterWords;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Coordination.Hosting.Ports;

/// <summary>Reserves file descriptors, since the .NET runtime aborts the process if it needs one and there is none left.</summary>
/// <remarks>The kernel assigns the lowest free descriptor to a new socket. So the descriptor of a connection shows how many are in
/// use, and connections need not be counted.</remarks>
internal sealed partial class DescriptorLimit
{
    private const int MinReserved = 32;
    private const int MaxReserved = 256;
    private const int ReservedFraction = 16;

    private static readonly TimeSpan _messageInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly long _limit;
    private readonly int _reserved;
    private readonly ServerStatistics _statistics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private long _lastMessage;
    private int _rejected;

    public DescriptorLimit(ServerStatistics statistics, TimeProvider time, ILogger<DescriptorLimit> logger)
    {
        _limit = FileDescriptors.MaxCount() is >= 0 and var limit ? limit : long.MaxValue;
        _reserved = (int)Math.Clamp(_limit / ReservedFraction, MinReserved, MaxReserved);
        (_statistics, _time, _logger) = (statistics, time, logger);
    }

    /// <summary>The first descriptor that a client connection cannot use.</summary>
    public long ClientBound => _limit - 2 * _reserved;

    /// <summary>The first descriptor that a connection for health, metrics or other silos cannot use. The remaining ones are for
    /// the log, the checkpoint and the runtime.</summary>
    public long OperatorBound => _limit - _reserved;

    /// <summary>Whether an accepted connection is below the bound. Otherwise the caller must close it.</summary>
    public bool Admits(ConnectionContext connection, long bound)
    {
        // Windows has no such limit, and its handles are not numbered this way.
        if (OperatingSystem.IsWindows() || connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket)
            return true;
        if (DescriptorOf(socket) < bound)
            return true;
        Reject(connection.RemoteEndPoint);
        return false;
    }

    private static long DescriptorOf(Socket socket)
    {
        try
        {
            return socket.SafeHandle.DangerousGetHandle();
        }
        catch (ObjectDisposedException)
        {
            // The connection is already closed.
            return -1;
        }
    }

    private void Reject(EndPoint? remote)
    {
        _statistics.RejectedConnections.Count();
        int rejected;
        lock (_lock)
        {
            _rejected++;
            if (_lastMessage != 0 && _time.GetElapsedTime(_lastMessage) < _messageInterval)
                return;
            _lastMessage = _time.GetTimestamp();
            (rejected, _rejected) = (_rejected, 0);
        }
        LogRejected(rejected, remote, _limit);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "Rejected {Count} connections, the last from {Remote}: the process may open only {Limit} files. Raise the limit (ulimit -n)")]
    private partial void LogRejected(int count, EndPoint? remote, long limit);
}

/// <summary>Listeners that close connections that <see cref="DescriptorLimit"/> does not admit.</summary>
internal sealed class LimitedListeners(IConnectionListenerFactory transport, ListenEndpoints places, DescriptorLimit descriptors)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        long bound = places.IsForOperators(endpoint) ? descriptors.OperatorBound : descriptors.ClientBound;
        return new Listener(await transport.BindAsync(endpoint, cancellationToken), descriptors, bound);
    }

    private sealed class Listener(IConnectionListener inner, DescriptorLimit descriptors, long bound) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        // Connections are accepted one after the other, so a burst cannot use the reserved descriptors.
        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                var connection = await inner.AcceptAsync(cancellationToken);
                if (connection is null || descriptors.Admits(connection, bound))
                    return connection;
                connection.Abort();
                await connection.DisposeAsync();
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
