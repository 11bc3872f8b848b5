using System.Net;
using System.Net.Sockets;
using Coordination.Gateway.Authentication;
using Coordination.Gateway.Sharing;
using Coordination.Gateway.Tls;
using Coordination.Protocol;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Coordination.Gateway.Connections;

/// <summary>A connection whose connect request has arrived.</summary>
internal sealed record ConnectingClient(
    ConnectionContext Connection, EndPoint Remote, ConnectionTraffic Traffic, ConnectRequest Request)
{
    public Identity[] GetIdentities(AuthenticationOptions options) =>
    [
        .. ConnectionAuthentication.InitialIdentities(options, (Remote as IPEndPoint)?.Address),
        .. Connection.Features.Get<TlsIdentities>()?.Identities ?? [],
        .. Connection.Features.Get<VerifiedIdentities>()?.Identities ?? [],
    ];

    /// <summary>Null for a connection within the process or through a grain.</summary>
    public Socket? Socket => Connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    public Outbox CreateOutbox(TurnScheduler turns)
    {
        ClientSocket.LimitUnsent(Socket);
        return new(Connection.Transport.Output, GetPlainSocket(), Connection.Abort, turns);
    }

    public void RejectSession(Outbox outbox, bool isReadOnly)
    {
        lock (outbox.Gate)
            ConnectResponse.Expired(ReadOnlyField(isReadOnly)).WriteFrame(outbox.Buffer);
        outbox.Flush();
    }

    // Old clients neither send nor expect this field.
    public bool? ReadOnlyField(bool isReadOnly) => Request.ReadOnly is null ? null : isReadOnly;

    // Responses are written to the socket directly, except for an encrypted connection.
    private Socket? GetPlainSocket()
    {
        if (Connection.Features.Get<TlsIdentities>() is not null || Socket is not { } socket)
            return null;
        try
        {
            socket.Blocking = false;
            return socket;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is lost, which the next read reports.
            return null;
        }
    }
}
