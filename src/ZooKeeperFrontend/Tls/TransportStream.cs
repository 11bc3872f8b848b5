using System.Buffers;
using System.IO.Pipelines;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>The pipes of a connection as a stream, for <see cref="System.Net.Security.SslStream"/>.</summary>
internal sealed class TransportStream(IDuplexPipe transport) : Stream
{
    private readonly Stream _input = transport.Input.AsStream(leaveOpen: true);
    private readonly Stream _output = transport.Output.AsStream(leaveOpen: true);
    private bool _isGathering;

    /// <summary>Whether reads complete on a thread of the pool instead of the thread that polls sockets. Set during the handshake,
    /// which takes milliseconds.</summary>
    public bool LeavesSocketThread { get; set; } = true;

    /// <summary>The bytes that were written since <see cref="BeginGathering"/>.</summary>
    public int GatheredBytes { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Lets writes complete at once, without a send, until <see cref="SendGatheredAsync"/>.</summary>
    public void BeginGathering()
    {
        _isGathering = true;
        GatheredBytes = 0;
    }

    public ValueTask<FlushResult> SendGatheredAsync()
    {
        _isGathering = false;
        return transport.Output.FlushAsync();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = await _input.ReadAsync(buffer, cancellationToken);
        if (LeavesSocketThread)
            await Task.Yield();
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_isGathering)
            return _output.WriteAsync(buffer, cancellationToken);
        transport.Output.Write(buffer.Span);
        GatheredBytes += buffer.Length;
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}

/// <summary>The pipes of a connection on top of its encrypted stream.</summary>
internal sealed class EncryptedTransport(Stream encrypted) : IDuplexPipe
{
    public PipeReader Input { get; } = PipeReader.Create(encrypted, new StreamPipeReaderOptions(leaveOpen: true));

    public PipeWriter Output { get; } = PipeWriter.Create(encrypted, new StreamPipeWriterOptions(leaveOpen: true));
}
