using System.Net.Sockets;
using Coordination.Storage.Folders;

namespace Coordination.Migration.Following;

/// <summary>All servers that the followed ensemble has had. They are stored, because a stopped ensemble cannot list them.</summary>
internal sealed class FollowedServers(FollowerFile file)
{
    private static readonly TimeSpan _probeTimeout = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private volatile QuorumServer[] _all = [.. QuorumServer.ParseAll(file.Read(), "localhost").Distinct()];

    public IReadOnlyList<QuorumServer> All => _all;

    public void Add(IEnumerable<QuorumServer> servers)
    {
        lock (_gate)
        {
            QuorumServer[] added = [.. servers.Except(_all)];
            if (added.Length == 0)
                return;
            file.Append(added.Select(static server => server.Line));
            _all = [.. added, .. _all];
        }
    }

    /// <summary>Finds the servers that accept a connection, and those that neither accept nor refuse it.</summary>
    public async Task<(string[] Running, string[] Unreachable)> ProbeAsync(CancellationToken cancellationToken)
    {
        var servers = _all;
        var results = servers.Zip(await Task.WhenAll(servers.Select(server => ProbeAsync(server, cancellationToken))))
            .Where(static result => result.Second != SocketError.ConnectionRefused)
            .ToLookup(static result => result.Second == SocketError.Success, static result => $"{result.First}");
        return ([.. results[true]], [.. results[false]]);
    }

    private static async Task<SocketError> ProbeAsync(QuorumServer server, CancellationToken cancellationToken)
    {
        try
        {
            using var socket = await server.ConnectAsync(server.ElectionPort, _probeTimeout, cancellationToken);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
    }
}
