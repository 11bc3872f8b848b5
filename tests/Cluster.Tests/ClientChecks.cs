namespace Coordination.Cluster.Tests;

internal static class ClientChecks
{
    /// <summary>Checks that a session still has its ephemeral.</summary>
    /// <param name="witness">The client that reads the ephemeral.</param>
    /// <param name="path">The ephemeral.</param>
    /// <param name="session">The client of the session, which has kept it alive.</param>
    /// <param name="since">The start of the session. A stall of the machine since then can have ended it.</param>
    internal static async Task AssertKeptAsync(RawZooKeeperClient witness, string path, RawZooKeeperClient session, long since)
    {
        await witness.SyncAsync(path);
        var held = await witness.ExistsAsync(path);
        if (!held.IsOk)
            Timing.ThrowIfStalled(session.SessionTimeout, since);
        Assert.True(held.IsOk && held.Value.EphemeralOwner == session.SessionId, $"{path} has ended with its live session");
    }

    /// <summary>Moves a session to one silo after the other until one serves it, as clients do.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="session">The client of the session.</param>
    /// <param name="silo">The first silo to try.</param>
    /// <param name="since">When the session was last served. A stall of the machine since then can have ended it.</param>
    internal static async Task<RawZooKeeperClient> ReconnectAsync(
        this ITestCluster cluster, RawZooKeeperClient session, int silo, long since)
    {
        var parameters = new ConnectParameters
        {
            SessionId = session.SessionId,
            Password = session.Password,
            LastZxidSeen = session.LastZxidSeen,
            SessionTimeout = session.SessionTimeout,
            ConnectTimeout = session.SessionTimeout / 3,
        };
        RawZooKeeperClient? client = null;
        await Wait.UntilAsync(TryAsync, () => $"no silo serves the session{cluster.Output}");
        return client!;

        async Task<bool> TryAsync()
        {
            try
            {
                client = await cluster.ConnectAsync(silo++ % cluster.Silos.Count, parameters);
                return true;
            }
            catch (SessionExpiredException)
            {
                Timing.ThrowIfStalled(session.SessionTimeout, since);
                throw;
            }
            catch (Exception failure) when (failure is ConnectionLostException or TimeoutException)
            {
                return false;
            }
        }
    }
}
