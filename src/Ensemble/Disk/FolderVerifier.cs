using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Storage;
using Coordination.Storage.Segments;
using Coordination.Storage.Sqlite;

namespace Coordination.Ensemble.Disk;

/// <summary>Reads the log and the checkpoint again and again, at a limited rate. Otherwise damage would be found only when the data
/// is needed, and by then the other copies may be damaged, too.</summary>
internal sealed class FolderVerifier(MemberFolder folder, FolderHealth health, CancellationToken stopping)
{
    // A small folder would otherwise be read all the time.
    private const int StepsBetweenPasses = 30;

    // Why the current pass has ended early without finding a fault of the disk.
    private volatile string? _abortCause;

    /// <param name="rate">The steps per second, each of at most 1,024 rows or about 1 MB; 0 for none.</param>
    public void Start(int rate)
    {
        if (rate > 0)
            new Thread(() => Run(TimeSpan.FromSeconds(1) / rate)) { IsBackground = true, Name = "verifier" }.Start();
    }

    /// <summary>Verifies the whole log, and reports damage to the folder.</summary>
    /// <returns>Whether it is intact.</returns>
    public bool VerifyLog(FolderFiles files, TimeSpan pause, BackgroundTask? task = null)
    {
        var scan = new LogScan(files.Folder.SegmentLog, folder.Commit);
        return Verify(files, Damage.Log, () => scan.Step(stopping), pause, task);
    }

    private void Run(TimeSpan pause)
    {
        var task = health.Verifier;
        bool hasFailed = false;
        task.Progressed(StepsBetweenPasses * pause);
        while (!stopping.WaitHandle.WaitOne(StepsBetweenPasses * pause))
        {
            _abortCause = null;
            var files = folder.Files;
            bool wasDamaged = health.Damage.HasFlag(Damage.Log);
            bool isLogIntact = VerifyLog(files, pause, task);
            // The damaged rows were trimmed before the leader could spare this member.
            if (isLogIntact && wasDamaged)
                folder.Restored(Damage.Log);
            var scan = new CheckpointScan();
            if (!health.Damage.HasFlag(Damage.Checkpoint)
                && Verify(files, Damage.Checkpoint, () => scan.Step(files.Folder), pause, task) && isLogIntact)
            {
                health.Readable();
                health.Verified();
            }
            folder.RewriteMemberFile();
            // A transfer that replaces the files ends one pass, which is no fault.
            string? cause = _abortCause;
            if (cause is null)
                task.Succeeded();
            else if (hasFailed)
                task.Failed(cause);
            hasFailed = cause is not null;
            task.Progressed(StepsBetweenPasses * pause);
        }
        task.Idle();
    }

    // A repair or a suspension costs more than a second read, which a passing fault does not survive.
    private static bool Confirm(Func<bool> step)
    {
        try
        {
            return step();
        }
        catch (Exception failure) when (DiskDamage.IsCauseOf(failure) || DiskDamage.IsReadError(failure))
        {
            return step();
        }
    }

    private bool Verify(FolderFiles files, Damage file, Func<bool> step, TimeSpan pause, BackgroundTask? task)
    {
        try
        {
            do
            {
                task?.Progressed(pause);
                using (files.Use())
                {
                    if (folder.Watch(file, () => Confirm(step)))
                        return true;
                }
            }
            while (!stopping.WaitHandle.WaitOne(pause));
        }
        catch (Exception failure) when (TransferConnection.IsTransferFailure(failure))
        {
            // The folder has reported damage and read errors. Anything else, such as replaced files, ends only this pass.
            if (!DiskDamage.IsCauseOf(failure) && !DiskDamage.IsReadError(failure))
                _abortCause = failure.Message;
        }
        return false;
    }
}
