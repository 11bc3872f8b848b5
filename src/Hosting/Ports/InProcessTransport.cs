using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Protocol;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Serving;
using Microsoft.AspNetCore.Connections;

namespace Coordination.Hosting.Ports;

/// <summary>Connects a client of the console to the frontend through pipes. The connection has the address and the identities of
/// the console's visitor, so ACLs, the audit log and the history treat the visitor as any other client.</summary>
internal sealed class InProcessTransport(
    ConnectionHandler frontend, IPEndPoint visitor, Identity[] identities, int maxFrameLength, bool isOperator = false)
    : IClientTransport
{
    public string Name => "this silo";

    public Task<ITransportConnection> ConnectAsync(CancellationToken cancellationToken)
    {
        // A frame of the maximum length must fit before it is complete.
        long capacity = 2L * maxFrameLength + 64 * 1024;
        var connection = new Connection(
            new PipeOptions(pauseWriterThreshold: capacity, resumeWriterThreshold: capacity / 2, useSynchronizationContext: false))
        {
            RemoteEndPoint = new ConsoleEndPoint(visitor) { IgnoresRestrictedAddress = isOperator },
        };
        connection.Features.Set(new VerifiedIdentities(identities));
        ThreadPool.UnsafeQueueUserWorkItem(opened => _ = opened.ServeAsync(frontend), connection, preferLocal: false);
        return Task.FromResult<ITransportConnection>(connection);
    }

    // Both ends of the connection: the frontend sees the context, and the client the interface.
    private sealed class Connection : DefaultConnectionContext, ITransportConnection
    {
        private readonly Pipe _requests;
        private readonly Pipe _responses;
        private readonly Lock _lock = new();
        private bool _isClosed;

        public Connection(PipeOptions options)
        {
            (_requests, _responses) = (new Pipe(options), new Pipe(options));
            Transport = new DuplexPipe(_requests.Reader, _responses.Writer);
        }

        public PipeReader Input => _responses.Reader;

        public async Task ServeAsync(ConnectionHandler frontend)
        {
            try
            {
                await frontend.OnConnectedAsync(this);
            }
            finally
            {
                await _requests.Reader.CompleteAsync();
                await _responses.Writer.CompleteAsync();
            }
        }

        public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
        {
            ValueTask<FlushResult> writing;
            // A pipe must not be completed while bytes are copied into it.
            lock (_lock)
                writing = _isClosed
                    ? new(new FlushResult(isCanceled: true, false))
                    : _requests.Writer.WriteAsync(bytes, cancellationToken);
            if (await writing is { IsCompleted: true } or { IsCanceled: true })
                throw new IOException("the connection is closed");
        }

        // The frontend then ends, which completes the input of the client.
        public void Close()
        {
            lock (_lock)
            {
                if (_isClosed)
                    return;
                _isClosed = true;
                _requests.Writer.CancelPendingFlush();
                _requests.Writer.Complete(new ConnectionAbortedException());
            }
            _responses.Writer.CancelPendingFlush();
        }

        public override void Abort(ConnectionAbortedException abortReason) => Close();

        public override ValueTask DisposeAsync()
        {
            Close();
            _responses.Reader.Complete();
            return base.DisposeAsync();
        }
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

/// <summary>The address of a visitor of the console. The frontend identifies connections by their end points, so each is
/// distinct.</summary>
internal sealed class ConsoleEndPoint(IPEndPoint visitor) : IPEndPoint(visitor.Address, visitor.Port), IInProcessEndPoint
{
    public bool IgnoresRestrictedAddress { get; init; }

    public override bool Equals(object? comparand) => ReferenceEquals(this, comparand);

    public override int GetHashCode() => RuntimeHelpers.GetHashCode(this);
}
