using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Coordination.Hosting.Clustering;

/// <summary>A listener whose connections end their stream before they are aborted.</summary>
/// <remarks>Orleans aborts each connection that it closes, and Kestrel then resets it. The other silo or the client would log that
/// as a failure, also after a clean stop.</remarks>
internal sealed class OrderlyClose(IConnectionListener inner) : IConnectionListener
{
    public EndPoint EndPoint => inner.EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await inner.AcceptAsync(cancellationToken) is { } accepted ? new Connection(accepted) : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private sealed class Connection(ConnectionContext inner) : ConnectionContext
    {
        private readonly Socket _socket = inner.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;

        public override string ConnectionId { get; set; } = inner.ConnectionId;

        public override IFeatureCollection Features => inner.Features;

        public override IDictionary<object, object?> Items { get; set; } = inner.Items;

        public override IDuplexPipe Transport { get; set; } = inner.Transport;

        public override CancellationToken ConnectionClosed { get; set; } = inner.ConnectionClosed;

        public override EndPoint? LocalEndPoint { get; set; } = inner.LocalEndPoint;

        public override EndPoint? RemoteEndPoint { get; set; } = inner.RemoteEndPoint;

        public override void Abort(ConnectionAbortedException abortReason)
        {
            try
            {
                _socket.Shutdown(SocketShutdown.Send);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                // The connection has ended already.
            }
            inner.Abort(abortReason);
        }

        public override async ValueTask DisposeAsync()
        {
            await inner.DisposeAsync();
            await base.DisposeAsync();
        }
    }
}
