using Coordination.Engine.ChangeStreams;
using Coordination.Server.Memory;
using Coordination.Storage;

namespace Coordination.Server.History;

/// <summary>Reads the rows of one replay a chunk at a time. It reserves the memory of a chunk, and of all that its rows lead to.
/// </summary>
/// <remarks>No reader of the log stays open between chunks, because the replay then waits for its client.</remarks>
/// <param name="start">The row before the first one.</param>
/// <param name="reads">Limits the reads of all replays. The length of a row is known only once it is in memory.</param>
internal sealed class ReplayRows(
    ILog log, LogTail start, UpdateReplay replay, long after, long through, LogReadRoom.Lease lease, SemaphoreSlim reads)
{
    /// <summary>The number of updates that a replay holds at a time. The largest deletion of a tree has fewer.</summary>
    public const int MaxUpdates = 16_384;

    /// <summary>A chunk, a last row with the largest usual request, and what the log reads ahead.</summary>
    public const int ReadBytes = 3 * ChunkBytes;

    private const int ChunkBytes = 1 << 20;
    private const int ChunkRows = 2048;
    // A turn also has room to track about 10,000 znodes. Otherwise all replays that have one could wait for more together.
    private const int WorkingBytes = 2 * ReadBytes;
    private const long MaxValueBytes = 32 << 20;
    // So few values are kept even if other replays have used up the optional memory.
    private const long MinValueBytes = 128 << 10;
    private const long SampleBytes = 16 << 20;
    private const int MaxPrecedingSamples = 8;

    private readonly List<LogRow> _rows = [];
    private LogTail _last = start;
    private long _reserved;
    private long _sampleBytes;
    private int _sampleRows;
    // Whether the current chunk has updates.
    private bool _hasUpdates;
    private bool _isSearching;

    /// <summary>The rows of the current chunk.</summary>
    public IReadOnlyList<LogRow> Rows => _rows;

    private long KeptBytes => replay.Bytes + Math.Min(replay.ValueBytes, MinValueBytes);

    /// <summary>Replaces the chunk with the next one.</summary>
    /// <returns>False at the end of the replay.</returns>
    public async ValueTask<bool> ReadNextAsync(CancellationToken cancellationToken)
    {
        _rows.Clear();
        if (_last.LastZxid >= through)
            return false;
        await ReserveChunkAsync(cancellationToken);
        long rowBytes = await ReadAsync(cancellationToken);
        if (rowBytes > ReadBytes)
        {
            // Each waiting replay would keep its own copy of the large row.
            _rows.Clear();
            await ResizeAsync(KeptBytes + rowBytes + ChunkBytes, cancellationToken);
            rowBytes = await ReadAsync(cancellationToken);
        }
        if (_rows.Count == 0)
            throw new LogUnavailableException($"the log ends at zxid 0x{_last.LastZxid:x}, before the applied 0x{through:x}");
        _last = _rows[^1].AsTail();
        _sampleBytes += rowBytes;
        _sampleRows += _rows.Count;
        await ReserveUpdatesAsync(rowBytes, cancellationToken);
        return true;
    }

    /// <summary>Reads up to the first chunk with an update.</summary>
    /// <returns>False if there is none.</returns>
    public async ValueTask<bool> FindUpdateAsync(CancellationToken cancellationToken)
    {
        _isSearching = true;
        bool hasRows = true;
        while (hasRows && !_hasUpdates)
            hasRows = await ReadNextAsync(cancellationToken);
        _isSearching = false;
        return _hasUpdates;
    }

    public void RestartAfter(LogTail row)
    {
        _last = row;
        _hasUpdates = false;
        _sampleBytes = 0;
        _sampleRows = 0;
        replay.Reset();
    }

    /// <summary>Begins again at a later row if the rows before the requested ones are very large. They only supply previous
    /// values, and each replay would read a gigabyte for them.</summary>
    /// <param name="lastPreceding">The position of the last of these rows.</param>
    /// <returns>The row before the new first one; null if the replay continues.</returns>
    public async ValueTask<LogTail?> SkipLargeRowsAsync(long lastPreceding, CancellationToken cancellationToken)
    {
        if (_sampleBytes < SampleBytes)
            return null;
        int rows = _sampleRows;
        _sampleBytes = 0;
        _sampleRows = 0;
        if (lastPreceding - _last.Position <= (long)MaxPrecedingSamples * rows)
            return null;
        var later = await log.ReadTailAtAsync(lastPreceding - rows, cancellationToken)
            ?? throw new LogHistoryChangedException($"row {lastPreceding - rows} was trimmed during a replay");
        RestartAfter(later);
        return later;
    }

    // Only a chunk with updates waits for the client, so only that ends the replay's turn. Otherwise hundreds of replays would read
    // their earlier rows side by side, and fill the memory with what they track before any of them could finish.
    private async ValueTask ReserveChunkAsync(CancellationToken cancellationToken)
    {
        bool keepsRoom = _reserved > 0 && !_hasUpdates;
        long needed = Math.Max(WorkingBytes, KeptBytes + ReadBytes);
        await ResizeAsync(keepsRoom ? needed : KeptBytes, cancellationToken);
        if (keepsRoom)
            return;
        await lease.ReserveAsync(needed - _reserved, cancellationToken);
        _reserved = needed;
    }

    private async ValueTask<long> ReadAsync(CancellationToken cancellationToken)
    {
        // A data folder is read without any wait, so a long replay would keep a thread of the pool.
        await Task.Yield();
        if (!await reads.WaitAsync(LogReadRoom.MaxWait, cancellationToken))
            throw new LogUnavailableException($"the log has not answered other replays for {LogReadRoom.MaxWait.TotalSeconds} s");
        try
        {
            long bytes = 0;
            await foreach (var row in log.ReadAsync(_last, cancellationToken))
            {
                _rows.Add(row);
                bytes += row.Body.Length;
                if (bytes >= ChunkBytes || _rows.Count == ChunkRows || row.LastZxid >= through)
                    break;
            }
            return bytes + ((long)HistoryLimits.RowCost * _rows.Count);
        }
        finally
        {
            reads.Release();
        }
    }

    private ValueTask ReserveUpdatesAsync(long rowBytes, CancellationToken cancellationToken)
    {
        long tracked = replay.Bytes;
        long values = 0;
        long largestPart = 0;
        _hasUpdates = false;
        foreach (var row in _rows)
        {
            var growth = replay.Measure(row.Body, after, through);
            _hasUpdates |= growth.Updates > 0;
            tracked += growth.Bytes;
            values += growth.ValueBytes;
            long paths = growth.Updates == 0 ? 0 : row.Body.Length - growth.ValueBytes;
            largestPart = Math.Max(largestPart, paths + ((long)ZnodeUpdate.Overhead * Math.Min(growth.Updates, MaxUpdates)));
        }
        replay.KeepsValues = TryKeepValues(replay.ValueBytes + values);
        if (!replay.KeepsValues)
        {
            // Recent values are more likely to be replaced next.
            replay.ForgetValues();
            TryKeepValues(0);
            replay.KeepsValues = TryKeepValues(values);
        }
        long kept = Math.Min(tracked, UpdateReplay.MaxBytes) + Math.Min(replay.ValueBytes + values, MinValueBytes);
        bool releasesRoom = _hasUpdates && !_isSearching;
        return ResizeAsync(Math.Max(kept + rowBytes + largestPart, releasesRoom ? 0 : _reserved), cancellationToken);
    }

    private bool TryKeepValues(long bytes) => bytes <= MaxValueBytes && lease.TrySetOptional(Math.Max(0, bytes - MinValueBytes));

    private async ValueTask ResizeAsync(long bytes, CancellationToken cancellationToken)
    {
        if (bytes > _reserved)
            await lease.GrowAsync(bytes - _reserved, cancellationToken);
        else
            lease.Release(_reserved - bytes);
        _reserved = bytes;
    }
}
