using System.Net;

namespace Coordination.ZooKeeperFrontend.Tests.Wire;

/// <summary>Opens sessions on a server that is starting, or at one of its limits.</summary>
internal static class Admission
{
    /// <summary>Returns null if the server rejects the connection.</summary>
    public static async Task<RawZooKeeperClient?> TryConnectAsync(IPEndPoint server, ConnectParameters? parameters = null)
    {
        try
        {
            return await RawZooKeeperClient.ConnectAsync(server, parameters);
        }
        catch (ConnectionLostException)
        {
            return null;
        }
    }

    /// <summary>Waits until the server accepts a session. It can notice the end of other connections late.</summary>
    public static async Task<RawZooKeeperClient> WaitAsync(IPEndPoint server, ConnectParameters? parameters = null)
    {
        RawZooKeeperClient? client = null;
        await Wait.UntilAsync(
            async () => (client = await TryConnectAsync(server, parameters)) is not null, "the server accepts a session");
        return client!;
    }
}
