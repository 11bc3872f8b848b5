using System.Net;

namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>Keeps the writers' sessions alive while the writers are stopped.</summary>
internal sealed class AttachedSessions : IAsyncDisposable
{
    private readonly List<RawZooKeeperClient> _clients = [];

    private AttachedSessions()
    {
    }

    /// <summary>Attaches the sessions of all writers. Fails if one has expired.</summary>
    internal static async Task<AttachedSessions> AttachAsync(IPEndPoint server, IEnumerable<Writer> writers)
    {
        var sessions = new AttachedSessions();
        try
        {
            foreach (var session in writers.Select(writer => writer.Session).Where(session => session.SessionId != 0))
                sessions._clients.Add(await AttachAsync(server, session));

            return sessions;
        }
        catch
        {
            await sessions.DisposeAsync();
            throw;
        }
    }

    private static async Task<RawZooKeeperClient> AttachAsync(IPEndPoint server, ConnectParameters session)
    {
        try
        {
            var client = await RawZooKeeperClient.ConnectAsync(server, session);
            client.KeepAlive(session.SessionTimeout / 4);
            return client;
        }
        catch (ConnectionLostException exception)
        {
            // The server closes the connection of a client that has seen a later zxid.
            Assert.Fail(
                $"the session 0x{session.SessionId:x}, which has seen the zxid 0x{session.LastZxidSeen:x}, is rejected: "
                + exception.Message);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
    }
}
