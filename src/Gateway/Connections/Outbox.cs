using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Coordination.Gateway.Requests;
using Coordination.Gateway.Sharing;
using Coordination.Protocol;

namespace Coordination.Gateway.Connections;

/// <summary>Sends responses and events to a client in the order in which they were written.</summary>
/// <remarks>Several threads write frames to <see cref="Buffer"/> under <see cref="Gate"/>; one at a time sends. While one buffer is
/// being sent, frames are written to another, so that no thread waits for a client. Frames go to the socket directly if possible:
/// the detour through the pipe is a third of the time in which an event reaches a thousand watchers.</remarks>
/// <param name="transport">Sends what the socket does not accept.</param>
/// <param name="socket">The connection's socket, in non-blocking mode; null if the bytes must pass through the transport, as
/// for encryption.</param>
internal sealed class Outbox(PipeWriter transport, Socket? socket, Action abort, TurnScheduler turns) : IAsyncDisposable
{
    private const int KeptCapacity = 16 * 1024;
    // The transport copies what it receives, and a buffer that grows leaves its smaller arrays in the pool. So a backlog is kept in
    // chunks, and passed on in chunks.
    private const int ChunkBytes = 60 * 1024;

    private static readonly TimeSpan _stallTime = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(5);

    private readonly PipeWriter _transport = transport;
    private readonly Action _abort = abort;
    private Socket? _socket = socket;
    private JuteBuffer _filling = new();
    private JuteBuffer _sending = new();
    // How much of _sending the socket or the transport has accepted.
    private int _accepted;
    // Buffers that precede _filling: chunks, and buffers with the deferred response whose header is at their end.
    private Queue<(JuteBuffer Buffer, DeferredResponse? Response)>? _queued;
    private int _queuedLength;
    private int _deferredCount;
    private bool _isStalled;
    // The response that is to be completed in _sending.
    private DeferredResponse? _incomplete;
    private Exception? _failure;
    private TaskCompletionSource? _progressed;
    private TaskCompletionSource? _emptied;
    private bool _isSending;
    private bool _isClosed;

    /// <summary>Guards the buffer, and the order of its frames.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The buffer for the next frame; another one after <see cref="Defer"/>. The caller holds <see cref="Gate"/>.
    /// </summary>
    public JuteBuffer Buffer => _filling;

    /// <summary>The number of bytes that wait until the client has received earlier ones, without the records of deferred
    /// responses.</summary>
    public int Unsent => _queuedLength + _filling.Length;

    /// <summary>How many of the unsent bytes can be responses to queued reads. Guarded by <see cref="Gate"/>.</summary>
    public int UnsentOfQueuedReads { get; set; }

    /// <summary>Whether a deferred response waits until the client has received earlier frames.</summary>
    public bool HasDeferred => _deferredCount > 0;

    /// <summary>The memory that the snapshots of those responses retain, in bytes. Guarded by <see cref="Gate"/>.</summary>
    public long Retained { get; private set; }

    /// <summary>The memory that waits for the client. Snapshots count only if it does not read: they share their memory with the
    /// tree until the znodes change.</summary>
    public long HeldBytes => _isClosed ? 0 : Unsent + _sending.Length + (_isStalled ? Retained + ChunkBytes : 0);

    /// <summary>Called without a lock when <see cref="HeldBytes"/> has changed after a wait for the client.</summary>
    public Action? Changed { get; set; }

    /// <summary>Marks the end of a frame, after which <see cref="Buffer"/> may be another. The caller holds <see cref="Gate"/>.
    /// </summary>
    public void EndFrame()
    {
        if (_filling.Length >= ChunkBytes)
            Enqueue(response: null);
    }

    /// <summary>Sends the buffer, unless another thread is sending, which then sends this buffer too. After the connection is
    /// closed, the buffer is emptied, so that the remaining requests have room for their responses.</summary>
    public void Flush()
    {
        lock (Gate)
        {
            if (_isClosed)
                Discard();
            if (_isSending || !TryTakeBuffer())
                return;
            _isSending = true;
        }
        Send();
    }

    /// <summary>Completes the response at the end of the buffer when it is the next to be sent, in a turn of its own and without
    /// any lock. So only one large response at a time is encoded. The caller holds <see cref="Gate"/>.</summary>
    public void Defer(DeferredResponse response)
    {
        Enqueue(response);
        _deferredCount++;
        Retained += response.RetainedBytes;
    }

    /// <summary>Waits until everything is sent, or the connection is closed.</summary>
    public Task WaitUntilSentAsync() => WaitAsync(ref _emptied);

    /// <summary>Waits until one chunk is sent, or the connection is closed.</summary>
    public Task WaitForProgressAsync() => WaitAsync(ref _progressed);

    /// <summary>Sends nothing more.</summary>
    public void Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            if (!_isSending)
                EndSending();
        }
    }

    /// <summary>Sends the buffer if the client receives it in time. Afterwards, only the connection's own task uses the transport:
    /// OpenSSL, for example, does not allow a shutdown while another thread sends.</summary>
    /// <exception cref="TimeoutException">A thread is still sending long after the connection was aborted.</exception>
    public async ValueTask DisposeAsync()
    {
        Flush();
        try
        {
            await WaitUntilSentAsync().WaitAsync(_closeTimeout);
        }
        catch (TimeoutException)
        {
            // A client that does not read must not keep the silo from stopping.
            _abort();
        }
        Close();
        await WaitUntilSentAsync().WaitAsync(_closeTimeout);
        if (_failure is not null)
            ExceptionDispatchInfo.Throw(_failure);
    }

    private void Enqueue(DeferredResponse? response)
    {
        (_queued ??= new()).Enqueue((_filling, response));
        _queuedLength += _filling.Length;
        _filling = new JuteBuffer();
    }

    private Task WaitAsync(ref TaskCompletionSource? signal)
    {
        lock (Gate)
        {
            if (!_isSending && (_isClosed || Unsent == 0))
                return Task.CompletedTask;
            signal ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return signal.Task;
        }
    }

    private void Send()
    {
        while (_incomplete is null)
        {
            ValueTask<FlushResult> sent;
            try
            {
                _accepted += SendToSocket();
                var chunk = _sending.WrittenMemory.Slice(_accepted, Math.Min(ChunkBytes, _sending.Length - _accepted));
                _accepted += chunk.Length;
                sent = chunk.IsEmpty ? default : _transport.WriteAsync(chunk);
            }
            catch (InvalidOperationException)
            {
                // The transport is completed: the connection is closing.
                StopSending();
                return;
            }
            if (!sent.IsCompletedSuccessfully)
            {
                _ = SendAfterAsync(sent);
                return;
            }
            if (!TryTakeNextBuffer(sent.Result))
                return;
        }
        _ = EncodeAndSendAsync(_incomplete);
    }

    // Returns the number of bytes that the socket has accepted. Once it does not accept all, the transport sends the rest and
    // everything that follows; it also finds out whether the connection is lost.
    private int SendToSocket()
    {
        if (_socket is not { } socket)
            return 0;
        int sent = 0;
        try
        {
            sent = socket.Send(_sending.WrittenSpan, SocketFlags.None, out var error);
            if (error != SocketError.Success)
                sent = 0;
        }
        catch (ObjectDisposedException)
        {
            // The connection is closing.
        }
        if (sent < _sending.Length)
            _socket = null;
        return sent;
    }

    private async Task SendAfterAsync(ValueTask<FlushResult> sent)
    {
        try
        {
            var sending = sent.AsTask();
            await ((Task)sending).WaitAsync(_stallTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_isStalled = !sending.IsCompleted)
                Changed?.Invoke();
            var result = await sending;
            _isStalled = false;
            if (TryTakeNextBuffer(result))
                Send();
        }
        catch (Exception e) when (e is InvalidOperationException or IOException or OperationCanceledException)
        {
            StopSending();
        }
        Changed?.Invoke();
    }

    private async Task EncodeAndSendAsync(DeferredResponse response)
    {
        // The caller's thread applies entries or polls sockets.
        await turns.NextTurn();
        try
        {
            _incomplete = null;
            if (!_isClosed)
                response.WriteRest(_sending);
            if (_isClosed)
                StopSending();
            else
                Send();
            Changed?.Invoke();
        }
        catch (Exception e)
        {
            // For example, the response does not fit into memory. The connection's task reports it.
            _failure = e;
            _abort();
            StopSending();
        }
    }

    private void StopSending()
    {
        lock (Gate)
        {
            _isClosed = true;
            EndSending();
        }
    }

    private bool TryTakeNextBuffer(FlushResult result)
    {
        lock (Gate)
        {
            if (result.IsCompleted || result.IsCanceled)
                _isClosed = true;
            // A client that has received a part of a large buffer is alive.
            if (!_isClosed && _accepted < _sending.Length)
            {
                Signal(ref _progressed);
                return true;
            }
            _sending.Clear(KeptCapacity);
            _accepted = 0;
            bool isTaken = TryTakeBuffer();
            if (isTaken)
                Signal(ref _progressed);
            else
                EndSending();
            return isTaken;
        }
    }

    // The caller holds the gate, and _sending is empty.
    private bool TryTakeBuffer()
    {
        if (_isClosed)
            Discard();
        if (Unsent == 0)
            return false;
        if (_queued is { Count: > 0 })
        {
            _sending.Dispose();
            (_sending, _incomplete) = _queued.Dequeue();
            _queuedLength -= _sending.Length;
            _deferredCount -= _incomplete is null ? 0 : 1;
            Retained -= _incomplete?.RetainedBytes ?? 0;
        }
        else
        {
            (_filling, _sending) = (_sending, _filling);
        }
        UnsentOfQueuedReads = Math.Min(UnsentOfQueuedReads, Unsent);
        return true;
    }

    private void Discard()
    {
        _filling.Clear(KeptCapacity);
        (_queued, _queuedLength, _deferredCount, Retained) = (null, 0, 0, 0);
    }

    private void EndSending()
    {
        _isSending = false;
        Signal(ref _progressed);
        Signal(ref _emptied);
    }

    // The continuations run asynchronously, and so not under the gate.
    private static void Signal(ref TaskCompletionSource? signal)
    {
        signal?.SetResult();
        signal = null;
    }
}
