using System.Net;
using System.Net.Sockets;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Sharing;
using Coordination.ZooKeeperFrontend.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Coordination.ZooKeeperFrontend.Connections;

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

    /// <inheritdoc cref="Engine.Requests.Caller.Peer"/>
    public Identity[] Peer => (Connection as GrainConnectionContext)?.Peer ?? [];

    /// <summary>Null for a connection within the process or through a grain.</summary>
    public Socket? Socket => Connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    public Outbox CreateOutbox(Replica replica, SharedCapacity capacity)
    {
        ClientSocket.LimitUnsent(Socket);
        var records = Connection.Features.Get<RecordWriter>();
        var output = new ClientOutput(Connection.Transport.Output, records is null ? GetPlainSocket() : null, records);
        return new Outbox(output, Connection.Abort, replica.State.Watches.Events, capacity.Memory, capacity.Slices);
    }

    public void RejectSession(Outbox outbox, bool isReadOnly)
    {
        using (outbox.BeginFrames())
            ConnectResponse.Expired(ReadOnlyField(isReadOnly)).WriteFrame(outbox.Buffer);
        outbox.Flush();
    }

    // Old clients neither send nor expect this field.
    public bool? ReadOnlyField(bool isReadOnly) => Request.ReadOnly is null ? null : isReadOnly;

    // Responses are written to the socket directly, except for an encrypted connection.
    private Socket? GetPlainSocket()
    {
        if (Socket is not { } socket)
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
