using System.Runtime.ExceptionServices;
using Coordination.Engine.Watches;
using Coordination.Protocol;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Requests;
using Coordination.ZooKeeperFrontend.Sharing;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>Sends responses and events to a client in the order in which they were added.</summary>
/// <remarks>Several threads add to the <see cref="OutputQueue"/> under <see cref="Gate"/>; one at a time sends. It takes one chunk
/// from the queue, and the next when the client has received that. So no thread waits for a client, and a large response or a long
/// backlog of events needs only the memory of a chunk.</remarks>
internal sealed class Outbox(ClientOutput output, Action abort, SharedEvents events, MemoryBudget memory, TimeSliceScheduler slices)
    : IAsyncDisposable
{
    private const int SmallChunkBytes = 8 * 1024;
    private const int BytesPerSlice = 128 * 1024;

    private static readonly TimeSpan _closeTimeout = TimeSpan.FromSeconds(5);

    private readonly OutputQueue _queue = new(events, memory.Values);
    // Only the sender uses the chunk.
    private JuteBuffer _chunk = new();
    private long _chunkMemory;
    private Exception? _failure;
    private TaskCompletionSource? _progressed;
    private TaskCompletionSource? _emptied;
    private bool _isSending;
    private bool _isClosed;

    /// <summary>Guards the queue. A thread that writes frames enters it with <see cref="BeginFrames"/>.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The buffer for the next frame; another one after <see cref="Defer"/> or <see cref="EndFrame"/>.</summary>
    public JuteBuffer Buffer => _queue.Buffer;

    /// <summary>Guarded by <see cref="Gate"/>.</summary>
    public PendingEvents Events => _queue.Events;

    /// <inheritdoc cref="OutputQueue.Unsent"/>
    public int Unsent => _queue.Unsent;

    /// <summary>How many of the unsent bytes can be responses to queued reads. Guarded by <see cref="Gate"/>.</summary>
    public int UnsentOfQueuedReads { get; set; }

    /// <inheritdoc cref="OutputQueue.HasDeferred"/>
    public bool HasDeferred => _queue.HasDeferred;

    /// <inheritdoc cref="OutputQueue.Retained"/>
    public long Retained => _queue.Retained;

    /// <summary>The memory that waits for the client, and that no other connection shares.</summary>
    public long HeldBytes => _isClosed ? 0 : Unsent + _queue.Unused + _queue.OwnRetained + Events.OwnBytes + _chunkMemory;

    public bool IsClosed => _isClosed;

    /// <summary>The memory of the connection; null if the connection has no session.</summary>
    public MemoryAccount? Account { get; set; }

    /// <summary>Called without a lock before the sender waits, and after it has sent everything.</summary>
    public Action? Changed { get; set; }

    private int ChunkBytes => memory.IsShort ? SmallChunkBytes : OutputQueue.ChunkBytes;

    /// <summary>Enters <see cref="Gate"/> to write frames, which follow all events so far.</summary>
    /// <remarks>The frames must show no later change. So the caller holds the replica's lock, or has read the state before.
    /// </remarks>
    public Lock.Scope BeginFrames()
    {
        var scope = Gate.EnterScope();
        _queue.BeginFrames();
        return scope;
    }

    /// <inheritdoc cref="ClientOutput.ShareRecords"/>
    public void ShareRecords() => output.ShareRecords();

    /// <inheritdoc cref="OutputQueue.TryAddEarlyPing"/>
    public bool TryAddEarlyPing() => _queue.TryAddEarlyPing();

    /// <inheritdoc cref="OutputQueue.EndFrame"/>
    public void EndFrame() => _queue.EndFrame();

    /// <summary>Completes the frame at the end of the buffer when it is the next to be sent. The caller holds <see cref="Gate"/>.
    /// </summary>
    public void Defer(DeferredResponse response) => _queue.Defer(response);

    /// <inheritdoc cref="OutputQueue.MeasureBacklog"/>
    public long MeasureBacklog()
    {
        lock (Gate)
            return _queue.MeasureBacklog();
    }

    /// <summary>Sends the queue, unless another thread is sending, which then sends all of it. After the connection is closed, the
    /// queue is emptied, so that the remaining requests have room for their responses.</summary>
    /// <param name="maxBytes">After this many bytes, or at a deferred response if that is 0, the rest is sent in time slices of the
    /// <see cref="TimeSliceScheduler"/>. One chunk is sent in any case.</param>
    public void Flush(int maxBytes = BytesPerSlice)
    {
        lock (Gate)
        {
            if (_isClosed)
                _queue.Discard();
            if (_isSending || _queue.IsEmpty)
                return;
            _isSending = true;
            TakeChunk();
        }
        _ = SendAsync(maxBytes);
    }

    /// <summary>Waits until everything is sent, or the connection is closed.</summary>
    public Task WaitUntilSentAsync() => WaitAsync(ref _emptied);

    /// <summary>Waits until one chunk is sent, or the connection is closed.</summary>
    public Task WaitForProgressAsync() => WaitAsync(ref _progressed);

    /// <summary>Sends nothing more, and releases the events. <see cref="Flush"/> releases the rest.</summary>
    /// <remarks>The caller may be in the middle of a frame.</remarks>
    public void Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            Events.Discard();
            if (!_isSending)
                EndSending();
        }
    }

    /// <summary>Sends the queue if the client receives it in time. Afterwards, only the connection's own task uses the transport:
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
            abort();
        }
        Close();
        Flush();
        Account?.Dispose();
        await WaitUntilSentAsync().WaitAsync(_closeTimeout);
        if (_failure is not null)
            ExceptionDispatchInfo.Throw(_failure);
    }

    private Task WaitAsync(ref TaskCompletionSource? signal)
    {
        lock (Gate)
        {
            if (!_isSending && (_isClosed || _queue.IsEmpty))
                return Task.CompletedTask;
            signal ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return signal.Task;
        }
    }

    // The caller's thread applies entries or polls sockets, and so does the one that continues after a wait for the client.
    private async Task SendAsync(int left)
    {
        try
        {
            bool isOpen = true;
            do
            {
                // All events of a chunk can be hidden by their ACLs.
                if (_chunk.Length == 0 && _queue.Incomplete is null)
                    left = 0;
                int sent = 0;
                if (_queue.Incomplete is { } response)
                {
                    if (left <= 0 || response.IsSlow)
                        left = await NextSliceAsync();
                    left -= SendWithoutCopy(response, out sent);
                    Encode(response);
                }
                // A frame can be longer than a chunk, and a client that has received a part of it is alive.
                for (; isOpen && sent < _chunk.Length; sent += OutputQueue.ChunkBytes)
                {
                    var part = _chunk.WrittenMemory.Slice(sent, Math.Min(OutputQueue.ChunkBytes, _chunk.Length - sent));
                    var sending = _isClosed ? new ValueTask<bool>(false) : output.SendAsync(part);
                    left = sending.IsCompleted ? left - part.Length : 0;
                    isOpen = sending.IsCompleted ? sending.Result : await WaitForClientAsync(sending);
                }
                if (left <= 0 && isOpen && HasMore())
                    left = await NextSliceAsync();
            }
            while (TryTakeNextChunk(isOpen));
        }
        catch (Exception e)
        {
            // For example, the response does not fit into memory. The connection's task reports it.
            _failure = e;
            abort();
            TryTakeNextChunk(isOpen: false);
        }
        Changed?.Invoke();
    }

    // Returns the number of bytes that the socket has accepted. The rest takes the way through the chunk, which can wait.
    private int SendWithoutCopy(DeferredResponse response, out int sentOfChunk)
    {
        sentOfChunk = 0;
        if (_isClosed || response.Gather(_chunk) is not { } pieces)
            return 0;
        int sent = output.TrySend(pieces);
        if (sent < _chunk.Length)
        {
            sentOfChunk = sent;
            return sent;
        }
        response.Skip(sent - _chunk.Length);
        _chunk.Clear();
        return sent;
    }

    private void Encode(DeferredResponse response)
    {
        if (_isClosed || !response.TryWriteRest(_chunk, ChunkBytes))
            return;
        lock (Gate)
            _queue.EndIncomplete();
    }

    private async ValueTask<bool> WaitForClientAsync(ValueTask<bool> sending)
    {
        Account?.Sending.Begin();
        CountChunk(output.BytesWhileWaiting);
        bool isOpen = await sending;
        Account?.Sending.End();
        lock (Gate)
            Signal(ref _progressed);
        return isOpen;
    }

    private async ValueTask<int> NextSliceAsync()
    {
        CountChunk(0);
        await slices.NextSlice();
        return BytesPerSlice;
    }

    // At least one step, because the budget checks only the connections that have bytes in transit.
    private void CountChunk(int copiedBytes)
    {
        long response = _queue.Incomplete is { } incomplete ? incomplete.OwnBytes + incomplete.PartBytes : 0;
        _chunkMemory = Math.Max(MemoryAccount.Step, _chunk.Length + OutputQueue.UnusedIn(_chunk) + copiedBytes + response);
        Changed?.Invoke();
    }

    private bool HasMore()
    {
        lock (Gate)
            return !_queue.IsEmpty;
    }

    private bool TryTakeNextChunk(bool isOpen)
    {
        lock (Gate)
        {
            _isClosed |= !isOpen;
            if (_isClosed)
                _queue.Discard();
            if (_queue.IsEmpty)
            {
                OutputQueue.Clear(_chunk);
                EndSending();
                return false;
            }
            _chunk.Clear(keepCapacity: 2 * ChunkBytes);
            TakeChunk();
            Signal(ref _progressed);
            return true;
        }
    }

    // The caller holds the gate, and the chunk is empty.
    private void TakeChunk()
    {
        _queue.Take(ref _chunk, ChunkBytes);
        UnsentOfQueuedReads = Math.Min(UnsentOfQueuedReads, Unsent);
    }

    private void EndSending()
    {
        _isSending = false;
        _chunkMemory = 0;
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
