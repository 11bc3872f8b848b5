using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Backups;

namespace Coordination.Hosting;

/// <summary>Writes a backup whenever the latest one is older than an interval, and deletes old ones. In a cluster the leader does
/// this.</summary>
internal sealed partial class ScheduledBackups(
    BackupProducer producer, BackupFolder folder, BackupSchedule schedule, ClusterView cluster, TimeProvider time,
    Replica replica, BackgroundTasks tasks, ILogger<ScheduledBackups> logger, ChangeRecorder? changes = null)
{
    public const string TaskName = "backup";

    // The names of backups have whole seconds.
    private static readonly TimeSpan _minInterval = TimeSpan.FromSeconds(1);
    // A backup may take one interval, within these limits.
    private static readonly (double Min, double Max) _allowedSeconds = (20, 3600);
    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromMinutes(10);

    private readonly SemaphoreSlim _written = new(0, 1);
    private volatile Progress _progress = new(null, null);
    // Whether this silo has led an empty service at the last check. A backup from an earlier version, or with other options, is
    // then empty.
    private bool _wasEmpty;
    // Whether the deletion of old backups is open. It is retried, so that its failure stays a finding.
    private bool _needsTrim;

    /// <summary>The time of the latest backup; null if there is none, or another silo writes them.</summary>
    public DateTimeOffset? Latest => cluster.IsLeader ? _progress.Latest : null;

    /// <summary>For how long the current attempt has been running; null unless that is too long.</summary>
    public TimeSpan? LateAttempt =>
        _progress.Started is { } started && time.GetElapsedTime(started) is var elapsed && elapsed > AllowedTime ? elapsed : null;

    private TimeSpan AllowedTime =>
        TimeSpan.FromSeconds(Math.Clamp(schedule.Interval.TotalSeconds, _allowedSeconds.Min, _allowedSeconds.Max));

    /// <summary>Starts this task, and those that the further options of backups need.</summary>
    public static void StartAll(SiloTasks silo)
    {
        var settings = silo.Get<BackupSchedule>();
        silo.Run(silo.Get<ScheduledBackups>().RunAsync);
        if (settings.HasProgram)
            silo.Run(silo.Get<BackupCopies>().RunAsync);
        if (settings.ChangeInterval is null)
            return;
        silo.Run(silo.Get<ContinuousBackup>().WriteAsync);
        if (settings.HasProgram)
            silo.Run(silo.Get<ContinuousBackup>().CopyAsync);
    }

    /// <summary>Waits until this silo has written a further backup, or for a time.</summary>
    public Task WaitForBackupAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _written.WaitAsync(timeout, cancellationToken);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get(TaskName);
        try
        {
            for (var retryDelay = TimeSpan.Zero; ;)
            {
                var pause = schedule.Poll;
                task.Progressed();
                try
                {
                    if (cluster.IsLeader)
                        pause = Min(pause, await WriteIfDueAsync(task, cancellationToken));
                    else
                        _wasEmpty = false;
                    task.Succeeded();
                    retryDelay = TimeSpan.Zero;
                }
                // Whatever the reason, the silo continues without the backup.
                catch (Exception e) when (!cancellationToken.IsCancellationRequested)
                {
                    if (task.Cause is null)
                        LogFailed(e);
                    task.Failed(e);
                    pause = retryDelay = Lengthen(retryDelay);
                }
                _progress = _progress with { Started = null };
                task.Progressed(Max(pause, schedule.Poll));
                await Task.Delay(pause, time, cancellationToken);
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // The silo stops. An attempt that fails meanwhile must not make it exit with 1.
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // Each attempt can read the whole tree, and take most of the free space for a while.
    private TimeSpan Lengthen(TimeSpan retryDelay) =>
        Max(schedule.Poll, Min(2 * retryDelay, Min(schedule.Interval, _maxRetryDelay)));

    // Returns the time until the next backup is due.
    private async Task<TimeSpan> WriteIfDueAsync(BackgroundTask task, CancellationToken cancellationToken)
    {
        // New machines must not displace the backups of the service that they are to restore.
        if ((schedule.HasProgram || changes is not null) && !ClientWrites.AreIn(replica))
        {
            if (!_wasEmpty)
                LogEmptyService();
            _wasEmpty = true;
            return _minInterval;
        }
        // Before the folder is listed, which can hang as well.
        _progress = _progress with { Started = time.GetTimestamp() };
        bool isNeeded = changes is not null && await OnThreadAsync(() => changes.NeedsBackup(cancellationToken));
        var now = time.GetUtcNow();
        _progress = _progress with { Latest = folder.FindLatest(now) };
        var scheduled = _wasEmpty ? now : (folder.FindLatestScheduled(now) + schedule.Interval) ?? now;
        var due = scheduled;
        if (_progress.Latest is { } latest)
        {
            if (isNeeded && latest + schedule.ShortestInterval < due)
                due = latest + schedule.ShortestInterval;
            if (due < latest + _minInterval)
                due = latest + _minInterval;
        }
        if (due > now)
        {
            TrimIfNeeded(now);
            return due - now;
        }
        task.Progressed(AllowedTime);
        string file = await OnThreadAsync(() => WriteAsync(now, isExtra: scheduled > now, cancellationToken)).Unwrap();
        (_wasEmpty, _needsTrim) = (false, true);
        _progress = _progress with { Latest = now };
        TrimIfNeeded(now);
        LogWritten(file);
        if (_written.CurrentCount == 0)
            _written.Release();
        return schedule.Interval;
    }

    private void TrimIfNeeded(DateTimeOffset now)
    {
        if (_needsTrim)
            folder.Trim(schedule.Kept, now);
        _needsTrim = false;
    }

    // Reading the data folder occupies a thread.
    private static Task<T> OnThreadAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private async Task<string> WriteAsync(DateTimeOffset now, bool isExtra, CancellationToken cancellationToken)
    {
        BackupHeader? header = null;
        string file = await folder.WriteAsync(now, async stream =>
        {
            await producer.WriteAsync(stream, cancellationToken);
            // Once the file has its name, the program can move it.
            stream.Position = 0;
            using var written = await BackupReader.OpenAsync(stream, "the new backup", cancellationToken);
            header = written.Header;
        }, isExtra);
        bool hasSkippedRows = changes?.AddBackup(now, header!.State) ?? false;
        if (hasSkippedRows)
            LogChangesUnreadable(file);
        return file;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Writing no backup until a client has written, so that an empty "
        + "service displaces no backup with data")]
    private partial void LogEmptyService();

    [LoggerMessage(Level = LogLevel.Information, Message = "Wrote the backup {File}")]
    private partial void LogWritten(string file);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Beginning a new chain with {File}, because rows of the log stay "
        + "unreadable. A restore cannot reach the moments between the last change file and this backup")]
    private partial void LogChangesUnreadable(string file);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write a backup; retrying")]
    private partial void LogFailed(Exception e);

    private sealed record Progress(DateTimeOffset? Latest, long? Started);
}

/// <param name="Interval">The time between two backups.</param>
/// <param name="Kept">How many scheduled backups are kept.</param>
/// <param name="ChangeInterval">The time between two change files; null if there are none.</param>
/// <param name="HasProgram">Whether a program copies the backups.</param>
internal sealed record BackupSchedule(TimeSpan Interval, int Kept, TimeSpan? ChangeInterval, bool HasProgram)
{
    private static readonly TimeSpan _maxPoll = TimeSpan.FromSeconds(10);

    /// <summary>The time between two backups if a chain needs a new one.</summary>
    public TimeSpan ShortestInterval => ChangeInterval < Interval ? ChangeInterval.Value : Interval;

    /// <summary>How often the folder is checked. Another silo may become the leader, or a file may be deleted.</summary>
    public TimeSpan Poll => ChangeInterval / 2 < _maxPoll ? ChangeInterval!.Value / 2 : _maxPoll;
}
