using System.IO.Pipelines;
using System.Net;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Connections;

/// <summary>A backup, or the result of a search of the log, that a client reads chunk by chunk.</summary>
internal sealed class ConnectionTransfer(ITransferSource source, EndPoint? remote)
{
    private const int MaxChunkLength = 64 << 10;
    private const int MaxBufferedLength = 1 << 20;

    // The client gets an empty chunk then, so that it does not consider the connection lost. It is short, because the client may
    // have many requests in flight.
    private static readonly TimeSpan _maxWait = TimeSpan.FromMilliseconds(100);

    private static readonly PipeOptions _options = new(
        pauseWriterThreshold: MaxBufferedLength, resumeWriterThreshold: MaxBufferedLength / 2, minimumSegmentSize: MaxChunkLength,
        useSynchronizationContext: false);

    private CancellationTokenSource? _ending;
    private PipeReader? _reader;
    private long _started;
    private ReadResult _chunk;
    private int _nextChunk;
    private bool _isComplete;

    /// <summary>The memory that the source can fill before the client's next request.</summary>
    public int Bytes => _reader is null || _isComplete ? 0 : MaxBufferedLength + MaxChunkLength;

    /// <summary>Reads a chunk for <see cref="WriteRecord"/>.</summary>
    /// <param name="chunk">The number of the chunk. 0 begins a new transfer.</param>
    /// <returns>Ok; LimitExceeded if too many transfers are running; HistoryLost if it is not the next chunk; RequestTimeout if
    /// the client was too slow; SystemError if the source has failed.</returns>
    public async Task<ErrorCode> ReadAsync(int chunk, CancellationToken cancellationToken)
    {
        if (chunk == 0 && !TryBegin())
            return ErrorCode.LimitExceeded;
        if (_reader is null || chunk != _nextChunk)
            return ErrorCode.HistoryLost;
        _nextChunk++;
        _chunk = default;
        if (_isComplete)
            return ErrorCode.Ok;
        try
        {
            ExtendTimeout();
            _chunk = await ReadNextAsync(_reader, cancellationToken);
            return ErrorCode.Ok;
        }
        catch (Exception) when (_ending!.IsCancellationRequested)
        {
            End();
            return ErrorCode.RequestTimeout;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            source.LogFailed(e, remote);
            End();
            return ErrorCode.SystemError;
        }
    }

    /// <summary>Writes the chunk, and whether it is the last one.</summary>
    public void WriteRecord(JuteBuffer buffer)
    {
        var bytes = _chunk.Buffer.Slice(0, Math.Min(_chunk.Buffer.Length, MaxChunkLength));
        buffer.WriteInt((int)bytes.Length);
        foreach (var segment in bytes)
            buffer.WriteRaw(segment.Span);
        _isComplete |= _chunk.IsCompleted && bytes.Length == _chunk.Buffer.Length;
        buffer.WriteBool(_isComplete);
        if (!_chunk.Buffer.IsEmpty)
            _reader!.AdvanceTo(bytes.End);
    }

    /// <summary>Ends the transfer.</summary>
    public void End()
    {
        if (_reader is null)
            return;
        _ending!.Cancel();
        _ending.Dispose();
        _reader.Complete();
        _reader = null;
    }

    private bool TryBegin()
    {
        End();
        var pipe = new Pipe(_options);
        _ending = new CancellationTokenSource(Timeout.InfiniteTimeSpan, source.Time);
        _ending.Token.Register(pipe.Writer.CancelPendingFlush);
        if (!source.TryStart(pipe.Writer, remote, _ending.Token))
            return false;
        (_reader, _started, _nextChunk, _isComplete) = (pipe.Reader, source.Time.GetTimestamp(), 0, false);
        return true;
    }

    private void ExtendTimeout()
    {
        var left = source.MaxDuration - source.Time.GetElapsedTime(_started);
        _ending!.CancelAfter(left < TimeSpan.Zero ? TimeSpan.Zero : left < source.IdleTimeout ? left : source.IdleTimeout);
    }

    private async Task<ReadResult> ReadNextAsync(PipeReader reader, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_maxWait, source.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            return await reader.ReadAtLeastAsync(MaxChunkLength, either.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return reader.TryRead(out var rest) ? rest : default;
        }
    }
}
