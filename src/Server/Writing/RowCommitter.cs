using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Writing;

/// <summary>Appends rows after the replica's tail, in turns with other writers, and has their rows applied.</summary>
/// <remarks>Blocks while the log works. <see cref="CommitLoop"/> calls it on its own thread, a simulation on a simulated
/// one.</remarks>
/// <param name="sleep">Sleeps before a retry. Throws an <see cref="OperationCanceledException"/> when <paramref name="stopping"/>
/// is cancelled.</param>
/// <param name="stopping">Cancels reads and retries, but never an append.</param>
internal sealed partial class RowCommitter(
    ILog log, Replica replica, RowApplier applier, CommitMetrics metrics, ILogger logger, Action<TimeSpan> sleep,
    CancellationToken stopping)
{
    /// <summary>A shared database usually restarts within this time, so that waiting writes need not fail.</summary>
    public static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromSeconds(1);

    private readonly IAppendLock _appendLock = log.AppendLock;
    private readonly WriterContention _contention = new();
    private bool _hasLock;

    /// <summary>Applies the rows that are read, while they can decide forwarded requests of this silo; otherwise null.</summary>
    public Action<LogRow>? ApplyDeciding { get; set; }

    /// <summary>When the last attempt to append began, as a timestamp for metrics.</summary>
    public long AppendStarted { get; private set; }

    /// <summary>Appends rows. The caller applies them.</summary>
    /// <param name="createRows">Returns the rows that follow the replica's tail, which it receives.</param>
    /// <returns>False if other writers have appended rows, which are applied then.</returns>
    /// <exception cref="LogUnavailableException">No row was appended.</exception>
    public bool TryAppend(Func<LogTail, IReadOnlyList<LogRow>> createRows)
    {
        long before = replica.LastZxid;
        while (true)
        {
            if (_contention.IsExpected && !_hasLock)
                AcquireLock();
            if (replica.LastZxid != before)
                return false;
            var tail = replica.Tail;
            bool isAppended = Append(createRows(tail), tail);
            _hasLock = false;
            if (isAppended)
                return true;
            // While a standby is missing, this silo cannot apply the row that has taken the position.
            stopping.ThrowIfCancellationRequested();
            _contention.Conflicted();
        }
    }

    /// <summary>Waits for a cleanup if the disk has no room for an append. The member of an ensemble does that itself.</summary>
    public void AwaitRoom(long bytes)
    {
        if (!log.IsShared)
            log.Margin?.Admit(bytes, replica.Tail.Position, MaxOutage, stopping);
    }

    /// <returns>False if other writers have appended rows, which are applied then.</returns>
    /// <exception cref="LogUnavailableException">The log cannot be read.</exception>
    public bool TryConfirmTail() => Append([], replica.Tail);

    /// <summary>Applies the rows of other writers, as far as the log can be read.</summary>
    /// <param name="willAppend">Whether an append follows. Taking the lock for it also returns the missed rows.</param>
    public void ApplyMissedRows(bool willAppend)
    {
        try
        {
            if (willAppend && _contention.IsExpected && !_hasLock)
                AcquireLock();
            else
                CatchUp();
        }
        catch (LogUnavailableException)
        {
            // The next read of the tail requests this again, and the next append waits for it.
        }
    }

    /// <inheritdoc cref="ILog.ProbeCommitAsync"/>
    public void ProbeCommit() => log.ProbeCommitAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Releases the append lock, if this silo has it.</summary>
    public void ReleaseLock()
    {
        if (!_hasLock)
            return;
        _hasLock = false;
        _appendLock.ReleaseAsync().AsTask().GetAwaiter().GetResult();
    }

    private static T Wait<T>(ValueTask<T> task) =>
        task.IsCompletedSuccessfully ? task.Result : task.AsTask().GetAwaiter().GetResult();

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
            ReleaseLock();
            CatchUp();
        }
        catch (LogUnavailableException)
        {
            // The append waits for the database.
            _contention.LockNotTaken();
        }
    }

    // An append is never cancelled: while its outcome is unknown, the same rows are appended again. A failure to retry does not
    // show that the earlier attempt failed. Without rows, it only checks the tail.
    private bool Append(IReadOnlyList<LogRow> rows, LogTail tail)
    {
        bool isUnknown = false;
        var retryDelay = TimeSpan.FromMilliseconds(10);
        var waited = TimeSpan.Zero;
        while (true)
        {
            try
            {
                if (rows.Count > 0)
                {
                    AppendStarted = metrics.BeginAppend();
                    return Wait(log.AppendAsync(rows, tail));
                }
                CatchUp();
                return replica.Tail == tail;
            }
            catch (LogOutcomeUnknownException e)
            {
                isUnknown = true;
                LogOutcomeUnknown(e, tail.Position + 1);
            }
            catch (LogUnavailableException e) when (isUnknown || (log.IsShared && waited < MaxOutage))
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
        {
            if (ApplyDeciding is { } apply)
                apply(row);
            else
                applier.ApplyRow(row);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Log unavailable; retrying writes")]
    private partial void LogRetrying(Exception e);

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
