using System.Diagnostics;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Writing;

/// <summary>Appends the batches of the write pipeline to the log and has them applied, and applies the rows of other
/// writers.</summary>
/// <remarks>Blocks while the log works. <see cref="CommitLoop"/> calls it on its own thread, a simulation on a simulated
/// one.</remarks>
/// <param name="notices">Notifies other silos of committed rows.</param>
/// <param name="sleep">Sleeps before a retry. Throws an <see cref="OperationCanceledException"/> when <paramref name="stopping"/>
/// is cancelled.</param>
/// <param name="stopping">Cancels reads and retries, but never an append.</param>
internal sealed partial class BatchCommitter(
    ILog log, ILogNotices notices, Replica replica, WritePipeline pipeline, CommitMetrics metrics, ILogger logger,
    Action<TimeSpan> sleep, CancellationToken stopping)
{
    public const string SlowWrite =
        "Slow log write: a batch of {Requests} requests ({Bytes} bytes) took {Milliseconds} ms to become durable";

    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromSeconds(1);
    // A shared database usually restarts within seconds, so that waiting writes need not fail.
    private static readonly TimeSpan _maxOutage = TimeSpan.FromSeconds(5);

    private readonly IAppendLock _appendLock = log.AppendLock;
    private readonly WriterContention _contention = new();
    // The batches of one append, and the rows of those that have entries.
    private readonly List<PipelineBatch> _batches = [];
    private readonly List<LogRow> _rows = [];
    private bool _hasLock;
    // When an append last failed; 0 if the log is available.
    private long _lastFailure;
    private long _appendStarted;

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
        if (_hasLock && !pipeline.Batches.HasWork)
            ReleaseLock();
        return true;
    }

    private void ApplyForeignRows()
    {
        long before = replica.LastZxid;
        try
        {
            // Taking the append lock also returns the missed rows.
            if (_contention.IsExpected && !_hasLock && pipeline.RequestsInFlight > 0)
                AcquireLock();
            else
                CatchUp();
        }
        catch (LogUnavailableException)
        {
            // The next read of the tail requests this again, and the next append waits for it.
        }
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
        try
        {
            // Before sending an error, check that this silo has applied the whole log: another silo may have committed a write that
            // makes the request valid.
            if (hasEntries ? !TryAppend() : !Append(replica.Tail))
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
        long committed = metrics.Now;
        // Not after the first success: an almost full disk may have space for a small row, but not for the next large one.
        if (_lastFailure != 0 && Stopwatch.GetElapsedTime(_lastFailure, committed) > _maxOutage)
        {
            _lastFailure = 0;
            LogAvailable();
        }
        var (requests, submitted) = (_batches.Sum(static batch => batch.Items.Count), _batches[0].FirstSubmitted);
        // Before the rows are applied here, which ends with sending all watch events.
        if (hasEntries)
        {
            notices.Announce(_rows[^1].LastZxid);
            Committed = new(Stopwatch.GetElapsedTime(_appendStarted, committed), requests, pipeline.RequestsInFlight);
        }
        ApplyBatches();
        if (!hasEntries)
            return;
        int bytes = _rows.Sum(static row => row.Body.Length);
        metrics.Queued(submitted, _appendStarted);
        metrics.Committed(started, _appendStarted, committed, requests, bytes);
        if (metrics.IsSlow(_appendStarted, committed))
            LogSlow((long)Stopwatch.GetElapsedTime(_appendStarted, committed).TotalMilliseconds, requests, bytes);
    }

    private void ApplyBatches()
    {
        int next = 0;
        foreach (var batch in _batches)
            pipeline.Applier.ApplyBatch(batch, batch.Writer.Count > 0 ? _rows[next++] : null);
    }

    // Returns false if other writers have appended rows, which are applied then.
    private bool TryAppend()
    {
        long before = replica.LastZxid;
        while (true)
        {
            if (_contention.IsExpected && !_hasLock)
                AcquireLock();
            if (replica.LastZxid != before)
                return false;
            var tail = replica.Tail;
            CreateRows(tail);
            bool isAppended = Append(tail);
            _hasLock = false;
            if (isAppended)
                return true;
            _contention.Conflicted();
        }
    }

    private void CreateRows(LogTail tail)
    {
        _rows.Clear();
        foreach (var batch in _batches)
        {
            if (batch.Writer is not { Count: > 0 } writer)
                continue;
            _rows.Add(tail.Next(writer.FirstZxid, writer.LastZxid, writer.Body));
            tail = _rows[^1].AsTail();
        }
    }

    private void AcquireLock()
    {
        try
        {
            var result = Wait(_appendLock.TakeAsync(replica.Tail));
            _hasLock = result.IsAcquired;
            if (_hasLock)
                _contention.LockTaken(result.Missed.Rows.Count);
            else
                _contention.LockNotTaken();
            Apply(result.Missed);
            if (result.Missed.ReachesTail)
                return;
            // Other writers need not wait while this silo reads many rows.
            if (_hasLock)
                ReleaseLock();
            CatchUp();
        }
        catch (LogUnavailableException)
        {
            // The append waits for the database.
            _contention.LockNotTaken();
        }
    }

    private void ReleaseLock()
    {
        _hasLock = false;
        _appendLock.ReleaseAsync().AsTask().GetAwaiter().GetResult();
    }

    // An append is never cancelled: while its outcome is unknown, the same rows are appended again. A failure to retry does not
    // show that the earlier attempt failed. Without rows, it only checks the tail.
    private bool Append(LogTail tail)
    {
        bool isUnknown = false;
        var retryDelay = TimeSpan.FromMilliseconds(10);
        var waited = TimeSpan.Zero;
        while (true)
        {
            try
            {
                if (_rows.Count > 0)
                {
                    _appendStarted = metrics.BeginAppend();
                    return Wait(log.AppendAsync(_rows, tail));
                }
                CatchUp();
                return replica.Tail == tail;
            }
            catch (LogOutcomeUnknownException e)
            {
                isUnknown = true;
                LogOutcomeUnknown(e, tail.Position + 1);
            }
            catch (LogUnavailableException e) when (isUnknown || (log.IsShared && waited < _maxOutage))
            {
                if (waited == TimeSpan.Zero)
                    LogRetrying(e);
            }
            finally
            {
                metrics.EndAppend();
            }
            sleep(retryDelay);
            waited += retryDelay;
            retryDelay = retryDelay * 2 < _maxRetryDelay ? retryDelay * 2 : _maxRetryDelay;
        }
    }

    private void CatchUp()
    {
        LogRange range;
        do
        {
            stopping.ThrowIfCancellationRequested();
            range = Wait(_appendLock.ReadNextAsync(replica.Tail));
            Apply(range);
        }
        while (!range.ReachesTail);
    }

    private void Apply(in LogRange range)
    {
        foreach (var row in range.Rows)
            pipeline.Applier.ApplyRow(row);
    }

    private static T Wait<T>(ValueTask<T> task) =>
        task.IsCompletedSuccessfully ? task.Result : task.AsTask().GetAwaiter().GetResult();

    [LoggerMessage(Level = LogLevel.Error, Message = "Log unavailable; rejecting writes until it can be written")]
    private partial void LogUnavailable(Exception e);

    [LoggerMessage(Level = LogLevel.Information, Message = "Log available again; accepting writes")]
    private partial void LogAvailable();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Log unavailable; retrying writes")]
    private partial void LogRetrying(Exception e);

    [LoggerMessage(Level = LogLevel.Warning, Message = SlowWrite)]
    private partial void LogSlow(long milliseconds, int requests, int bytes);

    [LoggerMessage(Level = LogLevel.Error, Message = "Append of row {Position} has an unknown outcome; retrying")]
    private partial void LogOutcomeUnknown(Exception e, long position);
}

/// <summary>Whether other silos append too, so that waiting for the append lock is faster than appending in conflict with
/// them.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class WriterContention
{
    // The lock costs one more round trip than an append without it. After other writers have stopped, it is still taken this often.
    private const int LocksAfterConflict = 16;

    private int _locksLeft;

    /// <summary>Whether to wait for the lock.</summary>
    public bool IsExpected => _locksLeft > 0;

    /// <summary>Another writer has appended first, or is about to.</summary>
    public void Conflicted() => _locksLeft = LocksAfterConflict;

    /// <param name="missed">How many rows other writers had appended meanwhile.</param>
    public void LockTaken(int missed) => _locksLeft = missed > 0 ? LocksAfterConflict : Math.Max(0, _locksLeft - 1);

    public void LockNotTaken() => _locksLeft = 0;
}
