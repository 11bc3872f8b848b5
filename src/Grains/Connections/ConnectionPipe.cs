using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Coordination.Grains.Messages;

namespace Coordination.Grains.Connections;

/// <summary>Carries the bytes of a connection between its grain and the gateway.</summary>
/// <remarks>Requests are processed on the thread of the call that brings them, as on a socket. So the response to a read is part of
/// the response to that call.</remarks>
internal sealed class ConnectionPipe : IDuplexPipe
{
    private static readonly Task<ConnectionChunk> _nothing = Task.FromResult(ConnectionChunk.Nothing);

    private readonly ChunkOrder _order = new();
    private readonly Pipe _input;
    private readonly ConnectionOutput _output = new();
    // The latest numbers of ReceiveAsync, by their remainder. Concurrent calls overtake each other.
    private readonly long[] _receives = new long[ChunkOrder.MaxAhead];
    private Task _delivering = Task.CompletedTask;
    private bool _isClosed;

    /// <param name="maxUnread">How many bytes may wait for the server to read them before the client has to wait.</param>
    public ConnectionPipe(long maxUnread) => _input = new Pipe(new PipeOptions(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.ThreadPool, pauseWriterThreshold: maxUnread,
        resumeWriterThreshold: maxUnread / 2, useSynchronizationContext: false));

    public PipeReader Input => _input.Reader;

    public PipeWriter Output => _output;

    /// <summary>The server closes the connection at once, and discards everything in transit.</summary>
    public void Abort()
    {
        _output.End(discards: true);
        _input.Reader.CancelPendingRead();
    }

    /// <summary>The server closes the connection after the client has received everything.</summary>
    public void End()
    {
        _output.End(discards: false);
        _input.Reader.Complete();
    }

    /// <summary>Takes a chunk from the client. Called in turns of the grain.</summary>
    /// <returns>What is available for the client by then.</returns>
    internal Task<ConnectionChunk> SendAsync(ConnectionChunk chunk)
    {
        if (_isClosed || chunk.Bytes?.Length > ConnectionChunk.MostBytes || !TryAdd(chunk, out bool isNew))
        {
            Abort();
            return Task.FromResult(_output.Take());
        }
        // The client ignores the response to a repeated call, so that it must not contain anything.
        if (!isNew)
            return _nothing;
        if (!_delivering.IsCompleted)
            return TakeWhenDeliveredAsync();
        _output.Hold();
        _delivering = Deliver();
        if (_delivering.IsCompleted)
            return Task.FromResult(_output.TakeAndRelease());
        _output.Release();
        return TakeWhenDeliveredAsync();
    }

    /// <summary>Waits until something is available for the client. Called in turns of the grain.</summary>
    internal Task<ConnectionChunk> ReceiveAsync(long number)
    {
        ref long latest = ref _receives[(ulong)number % ChunkOrder.MaxAhead];
        if (number <= latest)
            return _nothing;
        latest = number;
        return _output.TakeAsync();
    }

    /// <inheritdoc cref="ConnectionOutput.CompleteLongWait"/>
    internal void CompleteLongWait() => _output.CompleteLongWait();

    /// <summary>The client has closed the connection. What it sent before is still processed. Called in turns of the
    /// grain.</summary>
    internal async Task CloseAsync()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        _output.End(discards: true);
        await WhenDeliveredAsync();
        await _input.Writer.CompleteAsync();
    }

    private async Task<ConnectionChunk> TakeWhenDeliveredAsync()
    {
        await WhenDeliveredAsync();
        return _output.Take();
    }

    private async Task WhenDeliveredAsync()
    {
        while (true)
        {
            await _delivering;
            if (!HasNext())
                return;
            if (_delivering.IsCompleted)
                _delivering = Deliver();
        }
    }

    // Runs on this thread, but on the default scheduler, so that continuations of the server are no turns of the grain.
    private Task Deliver()
    {
        var task = new Task<Task>(static self => ((ConnectionPipe)self!).DeliverAsync(), this);
        task.RunSynchronously(TaskScheduler.Default);
        return task.Result;
    }

    private async Task DeliverAsync()
    {
        while (TryTake(out var chunk))
        {
            if (chunk.Bytes is not { Length: > 0 } bytes)
                continue;
            _input.Writer.Write(bytes);
            await _input.Writer.FlushAsync();
        }
    }

    private bool TryAdd(ConnectionChunk chunk, out bool isNew)
    {
        lock (_order)
        {
            isNew = !_order.Has(chunk.Number);
            return _order.TryAdd(chunk);
        }
    }

    private bool TryTake([NotNullWhen(true)] out ConnectionChunk? chunk)
    {
        lock (_order)
            return _order.TryTake(out chunk);
    }

    private bool HasNext()
    {
        lock (_order)
            return _order.HasNext;
    }
}

/// <summary>Serves connections that come through grains.</summary>
internal interface IConnectionServer
{
    /// <param name="connection">The key of the connection's grain.</param>
    /// <returns>The pipe, which the server ends or aborts.</returns>
    ConnectionPipe Open(Guid connection);
}
