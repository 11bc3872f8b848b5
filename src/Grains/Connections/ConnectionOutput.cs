using System.Buffers;
using System.IO.Pipelines;
using System.Numerics;
using Coordination.Grains.Messages;

namespace Coordination.Grains.Connections;

/// <summary>The bytes that wait for a client to fetch them. The server writes them; the client takes them in numbered
/// chunks.</summary>
internal sealed class ConnectionOutput : PipeWriter
{
    // From this many bytes on, the writer has to wait, as with the buffer of a socket.
    private const int MaxWaiting = 64 * 1024;
    private const int KeptCapacity = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _unflushed = new();
    // The pending calls of the client, oldest first.
    private readonly Queue<TaskCompletionSource<ConnectionChunk>> _receivers = [];
    private byte[] _bytes = [];
    private int _start;
    private int _end;
    // While it is above 0, bytes wait for TakeAndRelease or Release instead of completing the receiver.
    private int _holdCount;
    private long _lastNumber;
    private TaskCompletionSource<FlushResult>? _flushing;
    // How many receivers have waited since the last CompleteLongWait.
    private int _waitingForLong;
    private bool _isEnded;
    private bool _hasSentEnd;

    public override void Advance(int bytes) => _unflushed.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var written = WriteAsync(_unflushed.WrittenMemory, cancellationToken);
        _unflushed.ResetWrittenCount();
        return written;
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            if (_isEnded)
                return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, isCompleted: true));
            Append(source.Span);
            SendToReceiver();
            if (_end - _start <= MaxWaiting)
                return default;
            _flushing ??= new TaskCompletionSource<FlushResult>(TaskCreationOptions.RunContinuationsAsynchronously);
            return new ValueTask<FlushResult>(_flushing.Task.WaitAsync(cancellationToken));
        }
    }

    public override void CancelPendingFlush()
    {
        lock (_gate)
            EndFlush(isCanceled: true);
    }

    public override void Complete(Exception? exception = null) => End(discards: exception is not null);

    /// <summary>Ends the output.</summary>
    /// <param name="discards">Whether to discard what the client has not taken.</param>
    public void End(bool discards)
    {
        lock (_gate)
        {
            _isEnded = true;
            if (discards)
                Consume(_end - _start);
            EndFlush(isCanceled: false);
            SendToReceiver();
        }
    }

    /// <summary>Keeps bytes from being sent to a pending call until <see cref="TakeAndRelease"/> or
    /// <see cref="Release"/>.</summary>
    public void Hold()
    {
        lock (_gate)
            _holdCount++;
    }

    public ConnectionChunk TakeAndRelease()
    {
        lock (_gate)
        {
            _holdCount--;
            var chunk = Next();
            SendToReceiver();
            return chunk;
        }
    }

    public void Release()
    {
        lock (_gate)
        {
            _holdCount--;
            SendToReceiver();
        }
    }

    public ConnectionChunk Take()
    {
        lock (_gate)
            return Next();
    }

    /// <summary>Takes the next chunk, or waits for it.</summary>
    /// <remarks>If too many calls wait, the oldest completes with an empty chunk.</remarks>
    public Task<ConnectionChunk> TakeAsync()
    {
        lock (_gate)
        {
            var chunk = Next();
            if (chunk != ConnectionChunk.Nothing)
                return Task.FromResult(chunk);
            if (_receivers.Count == ChunkOrder.MaxReceivers)
                CompleteReceiver(chunk);
            var receiver = new TaskCompletionSource<ConnectionChunk>(TaskCreationOptions.RunContinuationsAsynchronously);
            _receivers.Enqueue(receiver);
            return receiver.Task;
        }
    }

    /// <summary>Completes the calls with an empty chunk that have waited since the previous call of this method.</summary>
    public void CompleteLongWait()
    {
        lock (_gate)
        {
            while (_waitingForLong > 0)
                CompleteReceiver(ConnectionChunk.Nothing);
            _waitingForLong = _receivers.Count;
        }
    }

    private void SendToReceiver()
    {
        while (_receivers.Count > 0 && _holdCount == 0)
        {
            var chunk = Next();
            if (chunk == ConnectionChunk.Nothing)
                return;
            CompleteReceiver(chunk);
        }
    }

    private void CompleteReceiver(ConnectionChunk chunk)
    {
        _receivers.Dequeue().SetResult(chunk);
        _waitingForLong = Math.Max(0, _waitingForLong - 1);
    }

    private ConnectionChunk Next()
    {
        if (_hasSentEnd)
            return ConnectionChunk.Gone;
        int length = Math.Min(_end - _start, ConnectionChunk.MostBytes);
        if (length == 0 && !_isEnded)
            return ConnectionChunk.Nothing;
        byte[]? bytes = length == 0 ? null : _bytes.AsSpan(_start, length).ToArray();
        Consume(length);
        _hasSentEnd = _isEnded && _start == _end;
        if (_end - _start <= MaxWaiting)
            EndFlush(isCanceled: false);
        return new ConnectionChunk(++_lastNumber, bytes, _hasSentEnd);
    }

    private void EndFlush(bool isCanceled)
    {
        _flushing?.SetResult(new FlushResult(isCanceled, _isEnded));
        _flushing = null;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        int waiting = _end - _start;
        if (_bytes.Length - _end < bytes.Length)
        {
            int needed = waiting + bytes.Length;
            byte[] target = needed <= _bytes.Length
                ? _bytes : new byte[Math.Max(KeptCapacity, (int)BitOperations.RoundUpToPowerOf2((uint)needed))];
            _bytes.AsSpan(_start, waiting).CopyTo(target);
            _bytes = target;
            _start = 0;
            _end = waiting;
        }
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    private void Consume(int length)
    {
        _start += length;
        if (_start < _end)
            return;
        _start = _end = 0;
        if (_bytes.Length > KeptCapacity)
            _bytes = [];
    }
}
