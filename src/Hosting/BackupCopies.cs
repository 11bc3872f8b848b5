using System.Runtime.ExceptionServices;
using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Hosting;

/// <summary>Verifies each scheduled backup, and runs the operator's program with it.</summary>
/// <remarks>It is a task of its own, so that a program that hangs delays no backup.</remarks>
internal sealed partial class BackupCopies(
    BackupProgram program, BackupFolder folder, BackupSchedule schedule, ScheduledBackups backups, ClusterView cluster,
    Replica replica, BackgroundTasks tasks, ILogger<BackupCopies> logger, ChangeFolder? changes = null)
{
    // A slower check of a backup counts as hanging.
    private const int MinBytesPerSecond = 1 << 20;

    private static readonly TimeSpan _secondAttempt = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxRetryDelay = TimeSpan.FromMinutes(10);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("backup program");
        var (usual, longest) = (Min(schedule.Poll, schedule.Interval), Min(_maxRetryDelay, schedule.ShortestInterval));
        try
        {
            // The first attempt does not wait, so that a check right after a restart finds copies that still fail.
            for (var pause = TimeSpan.Zero; ;)
            {
                task.Progressed(pause);
                await backups.WaitForBackupAsync(pause, cancellationToken);
                try
                {
                    if (ClientWrites.AreIn(replica))
                        await CopyAllAsync(task, cancellationToken);
                    task.Succeeded();
                    // A silo of a cluster may become the leader a moment after its start.
                    pause = pause == TimeSpan.Zero ? _secondAttempt : usual;
                }
                // Whatever the reason, the silo continues without the copy.
                catch (Exception e) when (!cancellationToken.IsCancellationRequested)
                {
                    pause = Min(pause == TimeSpan.Zero ? _secondAttempt : 2 * pause, longest);
                    LogFailed(e.Message, pause.TotalSeconds);
                    task.Failed(e);
                }
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            // The silo stops.
        }

        static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
    }

    private async Task CopyAllAsync(BackgroundTask task, CancellationToken cancellationToken)
    {
        ExceptionDispatchInfo? damage = null;
        bool isLeader = cluster.IsLeader;
        // The latest first. The schedule may delete older ones meanwhile.
        foreach (string file in folder.FindUncopied(until: isLeader ? null : folder.OwnUntil).Where(File.Exists))
        {
            try
            {
                task.Progressed(TimeSpan.FromSeconds(new FileInfo(file).Length / MinBytesPerSecond));
                await BackupReader.VerifyAsync(file, cancellationToken);
            }
            catch (InvalidBackupException e)
            {
                damage ??= ExceptionDispatchInfo.Capture(e);
                changes?.RemoveBackup(file);
                continue;
            }
            await BackupFolder.CopyAsync(file, () => program.RunAsync(file, task, cancellationToken));
            LogCopied(file);
        }
        // Only the leader can replace a backup that the program has lost.
        string? mark = isLeader ? folder.FindAbandoned() : null;
        if (mark is not null)
            changes?.RemoveBackup(mark[..^BackupFolder.Copying.Length]);
        damage?.Throw();
        // There is nothing to retry, but the task has not succeeded.
        if (mark is not null)
            throw new IOException($"the program has moved a backup, but has not succeeded. For a new backup now, delete {mark}");
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The backup program has succeeded for {File}")]
    private partial void LogCopied(string file);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot copy a backup: {Cause}. Retrying in {Seconds:0} s")]
    private partial void LogFailed(string cause, double seconds);
}
