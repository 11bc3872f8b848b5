using Coordination.Inspection.Diagnosing;
using Coordination.Server.Background;
using Coordination.Server.Checkpoints;
using Coordination.Storage;
using static Coordination.Hosting.Diagnosing.Amounts;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Finds background tasks that fail, hang or fall behind.</summary>
internal sealed class TaskChecks(
    BackgroundTasks tasks, Checkpointer checkpointer, CheckpointOptions options, ScheduledBackups? backups = null) : IChecks
{
    // One step of the checkpoint takes a fraction of a second.
    private static readonly TimeSpan _checkpointTimeout = TimeSpan.FromSeconds(15);

    public IEnumerable<Finding> Find(string address)
    {
        var stuck = tasks.Stuck.ToDictionary(static task => task.Name);
        stuck.Remove(Checkpointer.TaskName, out var checkpoint);
        if (FindCheckpointDelay(checkpoint) is { } delay)
        {
            yield return Finding.Warning(
                Causes.CheckpointBehind, $"The checkpoint of {address} falls behind, so the log grows and a restart takes longer.",
                $"It lacks {Count(checkpointer.CurrentLag)} rows of the log. {delay}",
                "Check the space and the load of the disk or the database, and whether another program locks the checkpoint's "
                + "tables. If the checkpoint only cannot keep up, reduce the writes.");
        }
        stuck.Remove(ScheduledBackups.TaskName, out var backup);
        if (FindBackupDelay(backup) is { } reason)
        {
            string latest = backups?.Latest is { } time ? $"The latest backup is from {Utc(time)}." : "No backup was found.";
            yield return Finding.Warning(
                Causes.OverdueBackup, $"The scheduled backup of {address} is overdue.", $"{latest} {reason}",
                "Check the space, the permissions and the speed of --backup-dir. The silo retries by itself.");
        }
        foreach (var task in stuck.Values)
        {
            string action = task.IsHanging
                ? "Check the disk, the volume or the service that the task uses. If they respond, restart the silo."
                : "Remove the cause; the silo retries by itself. Its log has the details.";
            yield return Describe(task, address, (text, evidence) => Finding.Warning(Causes.FailingTask, text, evidence, action));
        }
    }

    public static Finding Describe(BackgroundTask task, string address, Func<string, string, Finding> create) => create(
        $"On {address}, the {task.Name} has been failing for {task.FailingFor.TotalSeconds:0} s: {task.Problem}",
        $"Failed attempts since the start: {Count(task.Failures)}.");

    private static string Failure(BackgroundTask task) =>
        $"The {task.Name} has been failing for {Duration(task.FailingFor)}: {task.Problem}";

    private string? FindCheckpointDelay(BackgroundTask? failing) =>
        failing is not null ? Failure(failing)
        : checkpointer.StalledFor is var stalled && stalled >= _checkpointTimeout
            ? $"It is due, and has not advanced for {Duration(stalled)}."
        : checkpointer.LagBytes is var bytes && bytes >= options.MaxThrottledLagBytes ? $"They have {Megabytes(bytes)}."
        : null;

    private string? FindBackupDelay(BackgroundTask? failing) =>
        failing is not null ? Failure(failing)
        : backups?.LateAttempt is { } time ? $"The next one has not ended after {Duration(time)}."
        : null;
}
