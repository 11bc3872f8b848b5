using Coordination.Client.Tests.Networks;
using Coordination.Testing.RawProtocol;

namespace Coordination.Client.Tests.Sessions;

/// <summary>Ends a session on the server, as if it had expired.</summary>
internal static class SessionEnder
{
    private const int MaxAttempts = 3;

    /// <param name="network">The client's connection, which is interrupted so that the client does not reconnect first.</param>
    /// <param name="session">The session.</param>
    public static async Task EndAsync(TestNetwork network, ClientSession session)
    {
        network.Refuse();
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    await CloseAsync(network, session);
                    return;
                }
                catch (ConnectionLostException) when (attempt < MaxAttempts)
                {
                    // An attach that the client had already sent can arrive later, and take the session back.
                }
                catch (Testing.RawProtocol.SessionExpiredException) when (attempt > 1)
                {
                    // Only the response to the close was lost.
                    return;
                }
            }
        }
        finally
        {
            network.Restore();
        }
    }

    /// <summary>Ends the session of a client whose network already rejects its connections.</summary>
    public static async Task CloseAsync(TestNetwork network, ClientSession session)
    {
        await using var other = await RawZooKeeperClient.ConnectAsync(network.Server, new ConnectParameters
        {
            SessionId = session.Id,
            Password = session.Password.ToArray(),
            SessionTimeout = session.Timeout,
        });
        await other.CloseSessionAsync();
    }
}
