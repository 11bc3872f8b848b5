using System.Diagnostics;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Writing;

/// <summary>Appends the batches of the write pipeline to the log and has them applied, and applies the rows of other
/// writers.</summary>
/// <remarks>Blocks like its <see cref="RowCommitter"/>.</remarks>
/// <param name="notices">Notifies other silos of committed rows.</param>
internal sealed partial class BatchCommitter(
    ILog log, RowCommitter committer, ILogNotices notices, Replica replica, WritePipeline pipeline, CommitMetrics metrics,
    ILogger logger)
{
    public const string SlowWrite =
        "Slow log write: a batch of {Requests} requests ({Bytes} bytes) took {Milliseconds} ms to become durable";

    // The batches of one append, and the rows of those that have entries.
    private readonly List<PipelineBatch> _batches = [];
    private readonly List<LogRow> _rows = [];
    // When an append last failed; 0 if the log is available.
    private long _lastFailure;
    private bool _hadRoomOnDisk = true;

    /// <summary>What the last call of <see cref="TryProcessNext"/> has appended; the default if nothing.</summary>
    public CommittedBatch Committed { get; private set; }

    /// <summary>Waits for work. Then it commits the batches that wait, or applies the rows of other writers.</summary>
    /// <inheritdoc cref="BatchQueue.TryTake" path="/returns"/>
    public bool TryProcessNext()
    {
        Committed = default;
        if (!pipeline.Batches.TryTake(_batches, log.FullAppendLength))
            return false;
        if (_batches.Count == 0)
            ApplyForeignRows();
        else
            Commit();
        // The bodies would stay in memory while the silo is idle.
        _batches.Clear();
        _rows.Clear();
        // The lock is for what was in flight when it was taken, not for requests that may arrive.
        if (log.IsShared && !pipeline.Batches.HasWork)
            committer.ReleaseLock();
        return true;
    }

    private void ApplyForeignRows()
    {
        long before = replica.LastZxid;
        committer.ApplyMissedRows(willAppend: pipeline.RequestsInFlight > 0);
        if (replica.LastZxid != before)
            pipeline.Batches.Revalidate([]);
    }

    private void Commit()
    {
        bool hasEntries = _batches.Exists(static batch => batch.Writer.Count > 0);
        if (!hasEntries && !log.IsShared)
        {
            ApplyBatches();
            return;
        }
        long started = metrics.Now;
        committer.AwaitRoom(_batches.Sum(static batch => (long)batch.Writer.Length));
        if (HasDiskFilled())
        {
            // The requests in flight could take the whole margin.
            pipeline.Batches.Revalidate(_batches);
            return;
        }
        try
        {
            // Before sending an error, check that this silo has applied the whole log: another silo may have committed a write that
            // makes the request valid.
            if (hasEntries ? !committer.TryAppend(CreateRows) : !committer.TryConfirmTail())
            {
                pipeline.Batches.Revalidate(_batches);
                return;
            }
        }
        catch (LogUnavailableException e)
        {
            // Only the first failure is logged: the log messages may go to the same full disk.
            if (_lastFailure == 0)
                LogUnavailable(e);
            _lastFailure = metrics.Now;
            pipeline.Batches.FailAll(_batches, ErrorCode.SystemError);
            return;
        }
        var (appendStarted, committed) = (committer.AppendStarted, metrics.Now);
        // Not after the first success: an almost full disk may have space for a small row, but not for the next large one.
        if (_lastFailure != 0 && Stopwatch.GetElapsedTime(_lastFailure, committed) > RowCommitter.MaxOutage)
        {
            _lastFailure = 0;
            LogAvailable();
        }
        var (requests, submitted) = (_batches.Sum(static batch => batch.Items.Count), _batches[0].FirstSubmitted);
        // Before the rows are applied here, which ends with sending all watch events.
        if (hasEntries)
        {
            notices.Announce(_rows[^1].LastZxid);
            Committed = new(Stopwatch.GetElapsedTime(appendStarted, committed), requests, pipeline.RequestsInFlight);
        }
        ApplyBatches();
        if (!hasEntries)
            return;
        int bytes = _rows.Sum(static row => row.Body.Length);
        metrics.Queued(submitted, appendStarted);
        metrics.Committed(started, appendStarted, committed, requests, bytes);
        if (metrics.IsSlow(appendStarted, committed))
            LogSlow((long)Stopwatch.GetElapsedTime(appendStarted, committed).TotalMilliseconds, requests, bytes);
    }

    private bool HasDiskFilled()
    {
        bool hadRoom = _hadRoomOnDisk;
        _hadRoomOnDisk = pipeline.HasRoomOnDisk;
        return hadRoom && !_hadRoomOnDisk;
    }

    private void ApplyBatches()
    {
        int next = 0;
        foreach (var batch in _batches)
            pipeline.Applier.ApplyBatch(batch, batch.Writer.Count > 0 ? _rows[next++] : null);
    }

    private List<LogRow> CreateRows(LogTail tail)
    {
        _rows.Clear();
        foreach (var batch in _batches)
        {
            if (batch.Writer.Count == 0)
                continue;
            _rows.Add(batch.CreateRow(tail));
            tail = _rows[^1].AsTail();
        }
        return _rows;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Log unavailable; rejecting writes until it can be written")]
    private partial void LogUnavailable(Exception e);

    [LoggerMessage(Level = LogLevel.Information, Message = "Log available again; accepting writes")]
    private partial void LogAvailable();

    [LoggerMessage(Level = LogLevel.Warning, Message = SlowWrite)]
    private partial void LogSlow(long milliseconds, int requests, int bytes);
}
