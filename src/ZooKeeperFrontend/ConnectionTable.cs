using System.Collections.Concurrent;
using System.Net;

namespace Coordination.ZooKeeperFrontend;

/// <summary>All connections, and the limits on their number.</summary>
internal sealed class ConnectionTable
{
    private readonly ConcurrentDictionary<IPAddress, int> _countByAddress = new();
    private readonly ConcurrentDictionary<EndPoint, ConnectionTraffic> _connections = new();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public IEnumerable<KeyValuePair<EndPoint, ConnectionTraffic>> Connections => _connections;

    /// <summary>Adds a connection.</summary>
    /// <param name="remote">The client's address; the limit per address applies only to IP addresses.</param>
    /// <returns>Why the connection must be closed; null if it was added.</returns>
    public string? Add(EndPoint remote, FrontendOptions options, ConnectionTraffic traffic)
    {
        int count = Interlocked.Increment(ref _count);
        int countOfAddress = remote is IPEndPoint { Address: var address }
            ? _countByAddress.AddOrUpdate(address, 1, static (_, before) => before + 1) : 0;
        string? reason =
            options.MaxConnections > 0 && count > options.MaxConnections
                ? $"the maximum of {options.MaxConnections} connections is reached"
            : options.MaxConnectionsPerAddress > 0 && countOfAddress > options.MaxConnectionsPerAddress
                ? $"the maximum of {options.MaxConnectionsPerAddress} connections per client address is reached"
            : null;
        if (reason is null)
            _connections[remote] = traffic;
        else
            Uncount(remote);
        return reason;
    }

    /// <summary>Removes a connection that was added.</summary>
    public void Remove(EndPoint remote)
    {
        _connections.TryRemove(remote, out _);
        Uncount(remote);
    }

    /// <summary>Resets the statistics of all connections; ZooKeeper's <c>crst</c>.</summary>
    public void ResetTraffic()
    {
        foreach (var (_, traffic) in _connections)
            traffic.Reset();
    }

    private void Uncount(EndPoint remote)
    {
        Interlocked.Decrement(ref _count);
        if (remote is not IPEndPoint { Address: var address })
            return;
        if (_countByAddress.AddOrUpdate(address, 0, static (_, before) => before - 1) <= 0)
            _countByAddress.TryRemove(new KeyValuePair<IPAddress, int>(address, 0));
    }
}
