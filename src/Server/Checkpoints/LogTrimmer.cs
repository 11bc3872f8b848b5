using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.History;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Checkpoints;

/// <summary>Trims the rows of the log that the checkpoint contains, and that the retention does not keep.</summary>
/// <remarks>Only the task of the checkpoint calls its methods, and it reports its progress to <paramref name="caller"/>. Any thread
/// can read <see cref="Retention"/> and <see cref="ShortenedReach"/>.</remarks>
internal sealed partial class LogTrimmer(
    ILog log, ICheckpoint checkpoint, Replica replica, CheckpointOptions options, TimeProvider time, ILogger logger,
    BackgroundTasks tasks, BackgroundTask caller, DiskSpaceMonitor disk, UnsavedRows? unsaved)
{
    private const long MinRetention = 1 << 20;

    private static readonly TimeSpan _earlyTrimReportInterval = TimeSpan.FromMinutes(1);

    private readonly BackgroundTask _trim = tasks.Get("log trimming");
    private readonly EarlyTrim _earlyTrim = new(log, unsaved);
    private long _lastTrim;
    // So that the first check after a start trims what the previous incarnation has left.
    private long _bytesAtTrim = -options.LogRetention;
    private long _retentionAtTrim = options.LogRetention;
    private volatile HistoryReach? _shortenedReach;
    // The last early trim that was logged; null if the disk has had room since then.
    private (long Timestamp, long Retention)? _reportedTrim;

    /// <summary>How many bytes of the log are kept although the checkpoint contains them.</summary>
    /// <remarks>A trim keeps its segments as spares, which later rows reuse, so the log stops growing. A row can occupy
    /// twice its size. With a quarter, half of the files remain for the rows that arrive until the next trim.</remarks>
    public long Retention => disk.Latest is { IsAlmostFull: true } space
        ? Math.Min(options.LogRetention, Math.Max(MinRetention, space.LogFile / 4))
        : options.LogRetention;

    /// <summary>Where the log begins, if a lack of disk space has caused its latest trim.</summary>
    public HistoryReach? ShortenedReach => _shortenedReach;

    private bool IsUrgent => log.Margin is { IsUrgent: true };

    /// <summary>Trims at once if a lack of space has reduced the retention.</summary>
    public async Task FollowDiskAsync(CancellationToken cancellationToken)
    {
        if (disk.Latest is not { IsAlmostFull: true })
            _reportedTrim = null;
        if (Retention < _retentionAtTrim && _trim.Cause is null)
            await TrimAsync(Retention, cancellationToken);
    }

    /// <summary>Repeats a trim that has failed, unless the last attempt was less than a delay ago.</summary>
    public async Task RetryAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        if (_trim.Cause is not null && time.GetElapsedTime(_lastTrim) >= delay)
            await TrimAsync(Retention, cancellationToken);
    }

    /// <summary>Trims if enough rows have arrived since the last trim. It reports a failure itself.</summary>
    public async Task TrimAsync(long retention, CancellationToken cancellationToken)
    {
        _lastTrim = time.GetTimestamp();
        try
        {
            await TrimIfDueAsync(retention, cancellationToken);
            _trim.Succeeded();
        }
        catch (LogUnavailableException e)
        {
            if (_trim.Cause is null)
                LogTrimFailed(e);
            _trim.Failed(e);
            log.Margin?.ReportFailure(e);
        }
    }

    private async Task TrimIfDueAsync(long retention, CancellationToken cancellationToken)
    {
        // Not each time, because the checkpoint has to be flushed to disk before the log is trimmed.
        if (!IsUrgent && replica.AppliedBytes - _bytesAtTrim < retention / 4 && retention >= _retentionAtTrim)
            return;
        long applied = replica.AppliedBytes;
        long firstKept = await log.FindFirstOfLastAsync(retention, cancellationToken);
        long first = await log.ReadFirstPositionAsync(cancellationToken);
        bool isEarly = retention < options.LogRetention;
        if (isEarly && firstKept > first)
        {
            long allowed = await _earlyTrim.LimitAsync(firstKept, cancellationToken);
            firstKept = Math.Max(allowed, await log.FindFirstOfLastAsync(options.LogRetention, cancellationToken));
            isEarly = firstKept == allowed;
        }
        if (firstKept > first)
        {
            var durable = await checkpoint.FlushAsync(cancellationToken);
            firstKept = Math.Min(durable.Position, firstKept);
            while (await log.TrimAsync(firstKept, cancellationToken))
            {
                caller.Progressed();
                // With full pauses, a fast disk would append more than is trimmed.
                bool isLate = IsUrgent || replica.AppliedBytes - applied > retention / 4;
                await Task.Delay(options.TrimPause / (isLate ? 10 : 1), time, cancellationToken);
            }
            LogTrimmed(firstKept);
            if (!isEarly)
                _shortenedReach = null;
            else if (await log.ReadFirstPositionAsync(cancellationToken) > first)
                await ReportEarlyTrimAsync(retention, cancellationToken);
        }
        (_bytesAtTrim, _retentionAtTrim) = (applied, retention);
    }

    // Under load, a lasting shortage causes several trims in a second. The diagnosis always shows where the log begins.
    private async Task ReportEarlyTrimAsync(long retention, CancellationToken cancellationToken)
    {
        if (await new LogPoints(log, replica).ReadReachAsync(cancellationToken) is not { } reach)
            return;
        if (_reportedTrim is not { } last || retention < last.Retention
            || time.GetElapsedTime(last.Timestamp) >= _earlyTrimReportInterval)
        {
            LogTrimmedEarly(retention >> 20, options.LogRetention >> 20, reach.Time.UtcDateTime, reach.Zxid);
            _reportedTrim = (time.GetTimestamp(), retention);
        }
        _shortenedReach = reach;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot trim the log; retrying")]
    private partial void LogTrimFailed(Exception e);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Trimmed the log; its first row is now {FirstKept}")]
    private partial void LogTrimmed(long firstKept);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Trimming the log to {Kept} MB instead of {Retention} MB, because the "
        + "disk is almost full. History and undo now reach back to {Time:u} (zxid 0x{Zxid:x}), and restore --log needs a later "
        + "backup")]
    private partial void LogTrimmedEarly(long kept, long retention, DateTime time, long zxid);
}
