using System.IO.Pipelines;
using System.Net;
using Coordination.Grains.Connections;
using Coordination.Grains.GatewayPort;
using Coordination.Protocol;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Serves connections whose bytes pass through grains in the same way as connections on sockets.</summary>
internal sealed class GrainConnections(ZooKeeperConnectionHandler handler, FrontendOptions options)
    : IConnectionServer, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _allEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // The open connections, and one more until the silo stops.
    private int _count = 1;

    /// <inheritdoc/>
    public ConnectionPipe Open(Guid connection)
    {
        // A frame of the maximum length must fit before it is complete.
        var pipe = new ConnectionPipe(2L * options.MaxFrameLength + 64 * 1024);
        Interlocked.Increment(ref _count);
        var context = new GrainConnectionContext(connection, pipe, _stopping.Token) { Peer = CallingClient.Peer };
        // Outside the grain's turn, and without the caller's execution context.
        ThreadPool.UnsafeQueueUserWorkItem(
            static opened => _ = opened.Self.ServeAsync(opened.Context, opened.Pipe), (Self: this, Context: context, Pipe: pipe),
            preferLocal: false);
        return pipe;
    }

    /// <summary>Accepts no more requests, and waits for the responses to those in flight.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        Release();
        await _allEnded.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    private async Task ServeAsync(GrainConnectionContext context, ConnectionPipe pipe)
    {
        try
        {
            await handler.OnConnectedAsync(context);
        }
        finally
        {
            pipe.End();
            Release();
        }
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _count) == 0)
            _allEnded.TrySetResult();
    }
}

/// <summary>A connection through a grain, for the handler of socket connections.</summary>
internal sealed class GrainConnectionContext : ConnectionContext, IConnectionLifetimeNotificationFeature
{
    private readonly ConnectionPipe _pipe;

    public GrainConnectionContext(Guid connection, ConnectionPipe pipe, CancellationToken stopping)
    {
        _pipe = pipe;
        ConnectionId = connection.ToString("n");
        ConnectionClosedRequested = stopping;
        RemoteEndPoint = new GrainEndPoint(connection);
        Transport = pipe;
        Features.Set<IConnectionLifetimeNotificationFeature>(this);
    }

    /// <inheritdoc cref="CallingClient.Peer"/>
    public required Identity[] Peer { get; init; }

    public override string ConnectionId { get; set; }

    public override EndPoint? RemoteEndPoint { get; set; }

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    public CancellationToken ConnectionClosedRequested { get; set; }

    public void RequestClose() => Abort();

    public override void Abort(ConnectionAbortedException abortReason) => _pipe.Abort();

    // Not the client's address, which would make ACLs and the limit of connections for each address apply.
    private sealed class GrainEndPoint(Guid connection) : EndPoint
    {
        /// <inheritdoc/>
        public override string ToString() => $"grain-{connection:n}";
    }
}
