using System.IO.Pipelines;
using Coordination.Server.Memory;

namespace Coordination.Grains.GatewayPort;

/// <summary>The output of an Orleans client's connection. Large reads wait here until the client has taken earlier responses.
/// </summary>
/// <remarks>Orleans queues responses without a limit, and it has read a whole burst of calls before the first response fills the
/// socket. So a read reserves its bytes before it copies them. Each flush frees as many bytes as it has sent. The window
/// takes its memory from the <see cref="MemoryBudget"/>, so it is smaller while many clients read.</remarks>
internal sealed class ResponseWindow : PipeWriter, IMemoryHolder
{
    public const int Size = 2 << 20;
    public const int MaxWaiting = 10_000;

    /// <summary>Less than Orleans' default timeout of a call, so that the caller learns the cause.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(28);

    /// <summary>A reserved response may never come: its silo can die, or its znode can be deleted. So all reservations end if the
    /// client has taken everything, this silo builds no response for it, and no room has become free for this long.</summary>
    public static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(1);

    // A waiting call: its message, its tasks, and perhaps an activation.
    private const int BytesPerWaiter = 4096;
    // The encoded byte, and perhaps a character in UTF-16.
    private const int MemoryPerUnreservedByte = 3;
    private const int MaxWaitingUnderPressure = 16;
    // Like the usual buffers of a connection, this much needs no room in the budget.
    private const int MaxUnreservedMemory = 64 << 10;

    // One flush can contain the whole window, and shows no progress before its end. So a slow link gets this much time first.
    private static readonly TimeSpan s_maxFlush = TimeSpan.FromSeconds(10);

    private readonly PipeWriter _output;
    private readonly TimeProvider _time;
    private readonly MemoryBudget _budget;
    private readonly MemoryAccount _account;
    private readonly Action _abort;
    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiting = [];
    private volatile Task<FlushResult>? _flushing;
    private ITimer? _timer;
    private long _unflushed;
    private long _reserved;
    // The memory of the responses whose bytes are reserved.
    private long _memory;
    // The place in the budget's queue, for the first waiter.
    private MemoryBudget.Reservation? _reservation;
    // The admitted reads of this silo that have not yet built their responses. On a busy silo, that can take seconds. If their
    // reservations ended meanwhile, each second would admit a further response that no account counts.
    private int _building;
    private long _lastProgress;
    private bool _isClosed;

    public ResponseWindow(PipeWriter output, TimeProvider time, MemoryBudget budget, string principal, Action abort)
    {
        _output = output;
        _time = time;
        _budget = budget;
        _abort = abort;
        _account = new MemoryAccount(budget, principal, this, MemoryAccount.ConnectionOverhead);
    }

    /// <summary>The last flush that had to wait for the client.</summary>
    public Task? Flushing => _flushing;

    /// <summary>Waits for room, in the order of the calls. May be called on any thread.</summary>
    /// <param name="bytes">The length of the response.</param>
    /// <param name="overhead">The memory of its objects, beside a copy of its bytes and their encoding.</param>
    /// <param name="isBuiltHere">Whether the caller calls <see cref="EndBuilding"/> if it gets the room.</param>
    /// <returns>False if too many reads wait, the wait was too long, or the connection has ended.</returns>
    public Task<bool> ReserveAsync(long bytes, long overhead = 0, bool isBuiltHere = false)
    {
        lock (_lock)
        {
            if (_isClosed || _waiting.Count >= (_budget.Used > _budget.Target ? MaxWaitingUnderPressure : MaxWaiting))
                return Task.FromResult(false);
            var waiter = new Waiter(bytes, (2 * bytes) + overhead, _time.GetTimestamp(), isBuiltHere);
            _waiting.Enqueue(waiter);
            Admit();
            StartTimer();
            return waiter.Task;
        }
    }

    /// <summary>Reports that an admitted read has built its response, or has failed.</summary>
    public void EndBuilding()
    {
        lock (_lock)
        {
            _building--;
            _lastProgress = _time.GetTimestamp();
        }
    }

    public void Close()
    {
        lock (_lock)
            _isClosed = true;
        Sweep();
        _account.Dispose();
    }

    long IMemoryHolder.MeasureBacklog() => 0;

    void IMemoryHolder.Disconnect(DisconnectCause cause, long bytes)
    {
        Close();
        ThreadPool.UnsafeQueueUserWorkItem(static abort => abort(), _abort, preferLocal: false);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flush = _output.FlushAsync(cancellationToken);
        if (flush.IsCompleted)
        {
            Free();
            return flush;
        }
        CountUnreserved();
        _flushing = FreeWhenFlushedAsync(flush);
        return new ValueTask<FlushResult>(_flushing);
    }

    public override void Advance(int bytes)
    {
        _unflushed += bytes;
        _output.Advance(bytes);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _output.GetSpan(sizeHint);

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    private async Task<FlushResult> FreeWhenFlushedAsync(ValueTask<FlushResult> flush)
    {
        var result = await flush;
        _account.Sending.End();
        Volatile.Write(ref _lastProgress, _time.GetTimestamp());
        Free();
        return result;
    }

    private void StartTimer() => _timer ??= _time.CreateTimer(_ => Sweep(), null, MaxIdle, MaxIdle);

    // Small responses have no reservation, and a late one has lost it.
    private void CountUnreserved()
    {
        lock (_lock)
        {
            if (_unflushed <= _reserved)
                return;
            if (_reserved == 0)
                _lastProgress = _time.GetTimestamp();
            _memory += MemoryPerUnreservedByte * (_unflushed - _reserved);
            _reserved = _unflushed;
            Admit();
            StartTimer();
        }
    }

    private void Free()
    {
        lock (_lock)
        {
            long sent = Math.Min(_reserved, _unflushed);
            _unflushed = 0;
            if (sent == 0)
                return;
            _memory -= _memory * sent / _reserved;
            _reserved -= sent;
            Admit();
        }
    }

    private void Admit()
    {
        while (!_isClosed && _reserved < Size && _waiting.TryPeek(out var next))
        {
            bool hasMemory = TryReserveMemory(next.Memory);
            if (!hasMemory)
                break;
            _waiting.Dequeue();
            _reserved += next.Bytes;
            _memory += next.Memory;
            if (next.IsBuiltHere)
                _building++;
            _lastProgress = _time.GetTimestamp();
            next.SetResult(true);
        }
        _budget.Settle(_account, (long)BytesPerWaiter * _waiting.Count, _memory, keepsReservation: _reservation is not null);
    }

    private bool TryReserveMemory(long bytes)
    {
        if (_reservation is null)
        {
            bool hasRoom = _memory + bytes <= MaxUnreservedMemory || _budget.TryReserve(_account, _memory + bytes);
            // A client that holds memory first takes its own responses.
            if (hasRoom || _memory > 0)
                return hasRoom;
            _reservation = _budget.Reserve(_account, bytes);
            _reservation.Task.ContinueWith(_ => Sweep(), TaskScheduler.Default);
        }
        if (!_reservation.Task.IsCompleted)
            return false;
        _reservation = null;
        return true;
    }

    private void RejectFirst()
    {
        _waiting.Dequeue().SetResult(false);
        if (_reservation is not null)
            _budget.Release(_account, _reservation);
        _reservation = null;
    }

    private void Sweep()
    {
        lock (_lock)
        {
            while (_waiting.TryPeek(out var oldest) && (_isClosed || _time.GetElapsedTime(oldest.Began) >= MaxWait))
                RejectFirst();
            if (_reservation is not null && _time.GetElapsedTime(_waiting.Peek().Began) >= MaxWait / 8)
                _budget.Expedite(_reservation);
            var idle = _time.GetElapsedTime(_lastProgress);
            bool isFlushing = _flushing is { IsCompleted: false };
            if (!isFlushing || idle < s_maxFlush)
                _account.Sending.End();
            else if (_account.Sending.Checks == 0)
                _account.Sending.Begin();
            // A list of many megabytes takes longer to encode, and to arrive from another silo.
            if (_isClosed || (!isFlushing && _building == 0 && idle >= MaxIdle * Math.Max(1, _reserved / Size)))
            {
                _reserved = 0;
                _memory = 0;
            }
            Admit();
            if (_waiting.Count > 0 || _reserved > 0)
                return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    private sealed class Waiter(long bytes, long memory, long began, bool isBuiltHere)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Bytes => bytes;

        public long Memory => memory;

        public long Began => began;

        public bool IsBuiltHere => isBuiltHere;
    }
}
