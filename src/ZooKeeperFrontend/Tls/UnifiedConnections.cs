using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>Lets clients with and without TLS use one port; ZooKeeper's <c>client.portUnification</c>.</summary>
internal sealed class UnifiedConnections(TlsConnections tls, FrontendOptions options, ServerStatistics statistics, FrontendLog log)
{
    // The type of a TLS record. No four-letter word begins with it, and a frame would be longer than any that a silo accepts.
    private const byte Handshake = 22;

    /// <summary>Connection middleware: performs a TLS handshake if the client begins one.</summary>
    public async Task OnConnectedAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await BeginsHandshakeAsync(connection) is { } isEncrypted)
            await (isEncrypted ? tls.OnConnectedAsync(connection, next) : next(connection));
    }

    // Consumes nothing. Null if the connection must be closed.
    private async Task<bool?> BeginsHandshakeAsync(ConnectionContext connection)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(options.ConnectTimeout);
        try
        {
            var input = (await connection.Transport.Input.ReadAsync(timeout.Token)).Buffer;
            bool isHandshake = input.FirstSpan is [Handshake, ..];
            connection.Transport.Input.AdvanceTo(input.Start);
            return isHandshake;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            statistics.SilentConnections.Count();
            log.Closing(connection.RemoteEndPoint, $"no connect request within {options.ConnectTimeout.TotalSeconds} s");
        }
        catch (OperationCanceledException)
        {
            // The silo stops.
        }
        catch (IOException)
        {
            statistics.DroppedConnections.Count();
        }
        return null;
    }
}
