using System.IO.Pipelines;
using Coordination.Server.Memory;

namespace Coordination.Grains.Clients;

/// <summary>The output of an Orleans client's connection. Large reads wait here until the client has taken earlier responses.
/// </summary>
/// <remarks>Orleans queues responses without a limit, and it has read a whole burst of calls before the first response fills the
/// socket. So a read reserves its bytes before it copies them. Each flush frees as many bytes as it has sent.</remarks>
internal sealed class ResponseWindow(PipeWriter output, TimeProvider time) : PipeWriter
{
    public const int Size = MemoryLimits.OrleansResponses;
    public const int MaxWaiting = 10_000;

    /// <summary>Less than Orleans' default timeout of a call, so that the caller learns the cause.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(28);

    /// <summary>A reserved response may never come: its silo can die, or its znode can be deleted. So all reservations end if the
    /// client has taken everything, and no room has become free for this long.</summary>
    public static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiting = [];
    private volatile Task<FlushResult>? _flushing;
    private ITimer? _timer;
    private long _unflushed;
    private long _reserved;
    private long _lastProgress;
    private bool _isClosed;

    /// <summary>The last flush that had to wait for the client.</summary>
    public Task? Flushing => _flushing;

    /// <summary>Waits for room, in the order of the calls. May be called on any thread.</summary>
    /// <returns>False if too many reads wait, the wait was too long, or the connection has ended.</returns>
    public Task<bool> ReserveAsync(long bytes)
    {
        lock (_lock)
        {
            if (_isClosed || _waiting.Count >= MaxWaiting)
                return Task.FromResult(false);
            var waiter = new Waiter(bytes, time.GetTimestamp());
            _waiting.Enqueue(waiter);
            Admit();
            if (_waiting.Count > 0)
                _timer ??= time.CreateTimer(_ => Sweep(), null, MaxIdle, MaxIdle);
            return waiter.Task;
        }
    }

    public void Close()
    {
        lock (_lock)
            _isClosed = true;
        Sweep();
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flush = output.FlushAsync(cancellationToken);
        if (flush.IsCompleted)
        {
            Free();
            return flush;
        }
        _flushing = FreeWhenFlushedAsync(flush);
        return new ValueTask<FlushResult>(_flushing);
    }

    public override void Advance(int bytes)
    {
        _unflushed += bytes;
        output.Advance(bytes);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    private async Task<FlushResult> FreeWhenFlushedAsync(ValueTask<FlushResult> flush)
    {
        var result = await flush;
        Volatile.Write(ref _lastProgress, time.GetTimestamp());
        Free();
        return result;
    }

    private void Free()
    {
        lock (_lock)
        {
            _reserved = Math.Max(0, _reserved - _unflushed);
            _unflushed = 0;
            Admit();
        }
    }

    private void Admit()
    {
        while (!_isClosed && _reserved < Size && _waiting.TryDequeue(out var next))
        {
            _reserved += next.Bytes;
            _lastProgress = time.GetTimestamp();
            next.SetResult(true);
        }
    }

    private void Sweep()
    {
        lock (_lock)
        {
            while (_waiting.TryPeek(out var oldest) && (_isClosed || time.GetElapsedTime(oldest.Began) >= MaxWait))
                _waiting.Dequeue().SetResult(false);
            if (_flushing is not { IsCompleted: false } && time.GetElapsedTime(_lastProgress) >= MaxIdle)
                _reserved = 0;
            Admit();
            if (_waiting.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    private sealed class Waiter(long bytes, long began)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Bytes => bytes;

        public long Began => began;
    }
}
