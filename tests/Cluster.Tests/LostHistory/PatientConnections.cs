using System.Net.Sockets;

namespace Coordination.Cluster.Tests.LostHistory;

internal static class PatientConnections
{
    /// <summary>Connects to a silo that may be restarting, or waiting for its database.</summary>
    public static async Task<RawZooKeeperClient> ConnectWhenServedAsync(
        this ITestCluster cluster, int silo, ConnectParameters parameters)
    {
        RawZooKeeperClient? client = null;
        await Wait.UntilAsync(TryConnectAsync, () => cluster.Output);
        return client!;

        async Task<bool> TryConnectAsync()
        {
            try
            {
                client = await RawZooKeeperClient.ConnectAsync(cluster.Silos[silo].ClientEndPoint, parameters);
                return true;
            }
            catch (Exception failure) when (failure is ConnectionLostException or TimeoutException or SocketException)
            {
                return false;
            }
        }
    }
}
