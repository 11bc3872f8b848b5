using System.IO.Pipelines;

namespace Coordination.Client.Connecting;

/// <summary>A TCP connection to a server, whose pings and their responses need no pool thread.</summary>
/// <remarks>A thread of its own receives the bytes, reports them to the heartbeat, and passes them to <see cref="Input"/>. The
/// reader of those bytes runs watchers, so it continues on the thread pool.</remarks>
/// <param name="socket">The connected socket.</param>
/// <param name="stream">The socket again, or TLS over it.</param>
internal sealed class TcpConnection(SocketStream socket, Stream stream) : ITransportConnection
{
    private const int SegmentLength = 32 * 1024;
    private const int MinReadLength = 4 * 1024;

    // Above this amount of unread bytes, the connection stops receiving, and misses the responses to its pings.
    private const int MaxUnreadBytes = 64 * 1024 * 1024;

    private readonly Lock _writing = new();
    private readonly Pipe _received = new(new PipeOptions(
        readerScheduler: PipeScheduler.ThreadPool, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: MaxUnreadBytes,
        resumeWriterThreshold: MaxUnreadBytes / 2, minimumSegmentSize: SegmentLength, useSynchronizationContext: false));

    private Heartbeat? _heartbeat;
    private bool _hasEnded;

    /// <inheritdoc/>
    public PipeReader Input => _received.Reader;

    /// <summary>Why <see cref="Input"/> has ended; null if the server closed the connection.</summary>
    internal Exception? Failure { get; private set; }

    /// <inheritdoc/>
    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        Write(bytes.Span);
        return new ValueTask(socket.Sent.WaitAsync(cancellationToken));
    }

    /// <inheritdoc/>
    public void Close() => socket.Shutdown();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Release();
        return ValueTask.CompletedTask;
    }

    /// <summary>Closes the socket, which also ends <see cref="Receive"/>.</summary>
    internal void Release()
    {
        socket.Dispose();
        Input.Complete();
    }

    /// <summary>Sends whole frames without blocking. Any thread may call it.</summary>
    internal void Write(ReadOnlySpan<byte> frames)
    {
        lock (_writing)
        {
            // With TLS 1.3, a server rejects the client's certificate after the handshake, possibly before the first write.
            if (_hasEnded)
                throw new IOException(this.EndOfInput().Message, Failure);
            stream.Write(frames);
        }
    }

    /// <summary>Reports all further bytes to a heartbeat.</summary>
    internal void ReportTo(Heartbeat heartbeat) => Volatile.Write(ref _heartbeat, heartbeat);

    /// <summary>Receives until the connection ends.</summary>
    internal void Receive()
    {
        var writer = _received.Writer;
        var pings = new PingScanner();
        try
        {
            while (true)
            {
                var buffer = writer.GetSpan(MinReadLength);
                int length = stream.Read(buffer);
                if (length == 0)
                    break;
                bool hasPing = pings.Scan(buffer[..length]);
                var heartbeat = Volatile.Read(ref _heartbeat);
                heartbeat?.OnReceived();
                if (hasPing)
                    heartbeat?.OnPingAnswered();
                writer.Advance(length);
                var flush = writer.FlushAsync();
                if ((flush.IsCompleted ? flush.Result : flush.AsTask().GetAwaiter().GetResult()).IsCompleted)
                    break;
            }
        }
        catch (Exception exception)
        {
            Failure = exception;
        }
        // Without the exception, because a pipe that has failed withholds the responses that arrived before.
        writer.Complete();
        lock (_writing)
        {
            _hasEnded = true;
            stream.Dispose();
        }
    }
}
