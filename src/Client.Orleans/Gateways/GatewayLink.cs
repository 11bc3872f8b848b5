using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Coordination.Grains;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;
using Orleans.Serialization;
using PipeResult = System.IO.Pipelines.ReadResult;

namespace Coordination.Client.Gateways;

/// <summary>Observes a connection of the Orleans client: which silo it leads to, and whether bytes arrive.</summary>
internal sealed class GatewayLink(ConnectionContext connection, Serializer serializer, Action<GatewayLink> onIntroduced)
{
    private const int MaxPreambleLength = 1024;
    private const int TlsAlert = 0x0315;
    // A silo port rejects a client with this alert. Its code is the third byte after the four that are read as a length.
    private const byte AccessDenied = 49;
    private const int OffsetOfAlertCode = 2;
    private const string SiloPort = "this is the --silo-port; use the --gateway-port";

    private volatile GatewayPreamble? _preamble;
    private bool _hasReceived;

    public IPEndPoint EndPoint { get; } = (IPEndPoint)connection.RemoteEndPoint!;

    /// <summary>Null until the silo has introduced itself.</summary>
    public SiloAddress? Silo => _preamble?.Silo;

    public string? Cluster => _preamble?.Cluster;

    /// <summary>The likely cause if the connection ends before the silo has introduced itself.</summary>
    /// <remarks>A silo that rejects the client can close the connection before the client has ended its own handshake.</remarks>
    public string Problem { get; set; } =
        "the TLS handshake failed; check that this is a --gateway-port, that the silo has --silo-tls, and whether its log "
        + "rejects the client's certificate";

    private IDuplexPipe Socket { get; } = connection.Transport;

    /// <summary>Whether bytes have arrived since the last call.</summary>
    public bool TakeReceived() => Interlocked.Exchange(ref _hasReceived, false);

    public void Abort(string reason) => connection.Abort(new ConnectionAbortedException(reason));

    /// <summary>The last middleware, which sees the decrypted bytes.</summary>
    public async Task ObserveAsync(ConnectionDelegate next)
    {
        var transport = connection.Transport;
        Problem = transport == Socket
            ? "no Orleans gateway responds there yet; check that this is a --gateway-port, and not the client port or the silo port"
            : "the connection ended after the TLS handshake; the silo's log says whether it rejects the client's certificate";
        connection.Transport = new ObservedPipe(transport, this);
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            connection.Transport = transport;
        }
    }

    private void Inspect(ReadOnlySequence<byte> input)
    {
        Volatile.Write(ref _hasReceived, true);
        if (_preamble is not null)
            return;
        var reader = new SequenceReader<byte>(input);
        if (!reader.TryReadLittleEndian(out int length))
            return;
        if (length > MaxPreambleLength && (length & 0xffff) == TlsAlert)
        {
            bool isDenied = reader.TryPeek(OffsetOfAlertCode, out byte code) && code == AccessDenied;
            Problem = isDenied ? SiloPort : "the silo requires TLS; add Certificate, Key and Trust to the connection string";
        }
        if (length is < 0 or > MaxPreambleLength || reader.Remaining < length)
            return;
        _preamble = serializer.Deserialize<GatewayPreamble>(input.Slice(sizeof(int), length));
        // A silo port introduces itself too, and Orleans would then wait for its responses forever.
        if (Silo?.Endpoint.Equals(EndPoint) == true)
        {
            Problem = SiloPort;
            throw new ConnectionAbortedException(Problem);
        }
        onIntroduced(this);
    }

    private sealed class ObservedPipe(IDuplexPipe transport, GatewayLink link) : PipeReader, IDuplexPipe
    {
        public PipeReader Input => this;

        public PipeWriter Output => transport.Output;

        public override async ValueTask<PipeResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            var result = await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (!result.Buffer.IsEmpty)
                link.Inspect(result.Buffer);
            return result;
        }

        public override bool TryRead(out PipeResult result)
        {
            bool hasRead = transport.Input.TryRead(out result);
            if (hasRead && !result.Buffer.IsEmpty)
                link.Inspect(result.Buffer);
            return hasRead;
        }

        public override void AdvanceTo(SequencePosition consumed) => transport.Input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            transport.Input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => transport.Input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => transport.Input.Complete(exception);
    }
}
