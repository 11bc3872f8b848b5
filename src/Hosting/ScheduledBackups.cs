using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage.Backups;

namespace Coordination.Hosting;

/// <summary>Writes a backup whenever the latest one is older than an interval, and deletes old ones. In a cluster the leader does
/// this.</summary>
internal sealed partial class ScheduledBackups(
    BackupProducer producer, BackupFolder folder, BackupSchedule schedule, ClusterView cluster, TimeProvider time,
    BackgroundTasks tasks, ILogger<ScheduledBackups> logger)
{
    public const string TaskName = "backup";

    // Another silo may become the leader, or the latest backup may be deleted.
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(10);
    // A backup may take one interval, within these limits.
    private static readonly (double Min, double Max) _allowedSeconds = (20, 3600);

    private volatile Progress _progress = new(null, null);

    /// <summary>The time of the latest backup; null if there is none, or another silo writes them.</summary>
    public DateTimeOffset? Latest => cluster.IsLeader ? _progress.Latest : null;

    /// <summary>For how long the current attempt has been running; null unless that is too long.</summary>
    public TimeSpan? LateAttempt => _progress.Started is { } started && time.GetElapsedTime(started) is var elapsed
        && elapsed.TotalSeconds > Math.Clamp(schedule.Interval.TotalSeconds, _allowedSeconds.Min, _allowedSeconds.Max)
            ? elapsed
            : null;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get(TaskName);
        try
        {
            while (true)
            {
                var pause = _maxPause;
                try
                {
                    if (cluster.IsLeader)
                        pause = await WriteIfDueAsync(cancellationToken);
                    task.Succeeded();
                }
                // Whatever the reason, the silo continues without the backup.
                catch (Exception e) when (!cancellationToken.IsCancellationRequested)
                {
                    if (task.Cause is null)
                        LogFailed(e);
                    task.Failed(e);
                }
                _progress = _progress with { Started = null };
                await Task.Delay(pause < _maxPause ? pause : _maxPause, time, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    // Returns the time until the next backup is due.
    private async Task<TimeSpan> WriteIfDueAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        // Before the folder is listed, which can hang as well.
        _progress = _progress with { Started = time.GetTimestamp() };
        _progress = _progress with { Latest = folder.FindLatest(now) };
        if (_progress.Latest is { } latest && latest + schedule.Interval > now)
            return latest + schedule.Interval - now;
        // Reading the data folder occupies a thread.
        string file = await Task.Factory.StartNew(
            () => folder.WriteAsync(now, stream => producer.WriteAsync(stream, cancellationToken)),
            cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
        _progress = _progress with { Latest = now };
        folder.Trim(schedule.Kept, now);
        LogWritten(file);
        return schedule.Interval;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Wrote the backup {File}")]
    private partial void LogWritten(string file);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write a backup; retrying")]
    private partial void LogFailed(Exception e);

    private sealed record Progress(DateTimeOffset? Latest, long? Started);
}

/// <param name="Interval">The time between two backups.</param>
/// <param name="Kept">How many backups are kept.</param>
internal sealed record BackupSchedule(TimeSpan Interval, int Kept);
