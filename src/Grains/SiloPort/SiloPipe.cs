using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;
using Orleans.Serialization;
using PipeResult = System.IO.Pipelines.ReadResult;

namespace Coordination.Grains.SiloPort;

/// <summary>Keeps the input of a connection between silos from Orleans, until the silo in its preamble is admitted.</summary>
/// <remarks>The output is not delayed, or each side would wait for the preamble of the other.</remarks>
internal sealed class SiloPipe(IDuplexPipe transport, Serializer serializer, Func<SiloAddress, Task<bool>> admit)
    : PipeReader, IDuplexPipe
{
    private const int MaxPreambleLength = 1024; // Orleans' limit

    private bool _isAdmitted;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    /// <returns>Null for a client, which Orleans rejects itself.</returns>
    public static SiloAddress? ReadSilo(Serializer serializer, ReadOnlySequence<byte> preamble) =>
        serializer.Deserialize<GatewayPreamble>(preamble)?.Silo;

    public override ValueTask<PipeResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _isAdmitted ? transport.Input.ReadAsync(cancellationToken) : ReadPreambleAsync(cancellationToken);

    public override bool TryRead(out PipeResult result)
    {
        result = default;
        return _isAdmitted && transport.Input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => transport.Input.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        transport.Input.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => transport.Input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => transport.Input.Complete(exception);

    /// <returns>Null if it is incomplete.</returns>
    private static ReadOnlySequence<byte>? FindPreamble(ReadOnlySequence<byte> input)
    {
        var reader = new SequenceReader<byte>(input);
        if (!reader.TryReadLittleEndian(out int length))
            return null;
        if (length is < 0 or > MaxPreambleLength)
            throw new InvalidOperationException($"the preamble has {length} bytes; the limit is {MaxPreambleLength}");
        return reader.Remaining < length ? null : input.Slice(sizeof(int), length);
    }

    private async ValueTask<PipeResult> ReadPreambleAsync(CancellationToken cancellationToken)
    {
        ReadOnlySequence<byte>? preamble = null;
        SiloAddress? silo = null;
        while (preamble is null)
        {
            var read = await transport.Input.ReadAsync(cancellationToken);
            preamble = FindPreamble(read.Buffer);
            if (preamble is { } whole)
                silo = ReadSilo(serializer, whole);
            else if (read.IsCompleted || read.IsCanceled)
                return read;
            // The buffer is not kept during the admission, in which the connection can be closed.
            transport.Input.AdvanceTo(read.Buffer.Start, preamble is null ? read.Buffer.End : read.Buffer.Start);
        }
        _isAdmitted = silo is null || await admit(silo);
        if (!_isAdmitted)
            throw new ConnectionAbortedException($"the silo {silo} is not in the table of members");
        return await transport.Input.ReadAsync(cancellationToken);
    }
}
