using System.Net.Sockets;
using Coordination.Migration.Files;
using Coordination.Migration.Following;

namespace Coordination.Hosting.Switching;

/// <summary>Finds a listed server that still is ZooKeeper, by its election port. No silo listens there.</summary>
internal static class RunningZooKeeper
{
    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(1);
    // ZooKeeper waits for the caller's id. The proxy of a published port accepts, too, but closes at once if nothing is behind it.
    private static readonly TimeSpan _silence = TimeSpan.FromMilliseconds(500);

    /// <returns>The host and election port of one; null if there is none.</returns>
    public static async Task<string?> FindAsync(ZooCfg file, CancellationToken cancellationToken)
    {
        var found = await Task.WhenAll(file.QuorumServers.Select(async server =>
            await ListensAsync(server, cancellationToken) ? $"{server.Host}:{server.ElectionPort}" : null));
        return found.FirstOrDefault(static address => address is not null);
    }

    private static async Task<bool> ListensAsync(QuorumServer server, CancellationToken cancellationToken)
    {
        try
        {
            using var socket = await server.ConnectAsync(server.ElectionPort, _connectTimeout, cancellationToken);
            await Task.Delay(_silence, cancellationToken);
            return !socket.Poll(TimeSpan.Zero, SelectMode.SelectRead);
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
