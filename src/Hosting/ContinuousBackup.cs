using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Hosting;

/// <summary>The leader's tasks for <c>--backup-changes</c>: one writes change files, and one passes them to the program.</summary>
/// <remarks>They are apart from those for backups, so that the hour that a large backup can take delays no change file.</remarks>
internal sealed partial class ContinuousBackup(
    ChangeRecorder recorder, ChangeFolder folder, ChangeOptions options, Replica replica, ClusterView cluster, TimeProvider time,
    BackgroundTasks tasks, ILogger<ContinuousBackup> logger, BackupProgram? program = null)
{
    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _written = new(0, 1);

    public TimeSpan Interval => options.Interval;

    /// <summary>The age of the oldest write that is not copied; null unless this silo leads.</summary>
    public TimeSpan? UncopiedAge => cluster.IsLeader ? recorder.UncopiedAge : null;

    private TimeSpan Pause => Interval < _maxPause ? Interval : _maxPause;

    /// <summary>Runs until it is cancelled, on a thread of its own: the folder can be slow, or hang.</summary>
    public Task WriteAsync(CancellationToken cancellationToken) => Task.Factory.StartNew(
        () => Write(cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task CopyAsync(CancellationToken cancellationToken)
    {
        var task = tasks.Get("backup program for changes");
        while (true)
        {
            try
            {
                var next = cluster.IsLeader ? FindNext() : null;
                if (next is not null)
                    await CopyAsync(next, cancellationToken);
                task.Succeeded();
                if (next is null)
                    await _written.WaitAsync(Pause, cancellationToken);
            }
            // Whatever the reason, the silo continues without the copy.
            catch (Exception e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (task.Cause != e.Message)
                    LogChangesNotCopied(e.Message);
                task.Failed(e);
                await Task.Delay(Pause, time, cancellationToken);
            }
        }
    }

    private void Write(CancellationToken cancellationToken)
    {
        var task = tasks.Get("backup of changes");
        for (var pause = _poll; !cancellationToken.WaitHandle.WaitOne(pause);)
        {
            try
            {
                pause = WriteIfDue(cancellationToken);
                task.Succeeded();
            }
            catch (LogHistoryChangedException e)
            {
                LogChangesTrimmed(e.Message);
                task.Failed(e);
            }
            catch (Exception e)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (task.Cause is null)
                    LogChangesNotWritten(e);
                task.Failed(e);
                pause = Pause;
            }
        }
    }

    // Returns the pause until the next call.
    private TimeSpan WriteIfDue(CancellationToken cancellationToken)
    {
        if (!cluster.IsLeader || !ClientWrites.AreIn(replica))
        {
            recorder.Suspend();
            return _poll;
        }
        bool isWritten = recorder.WriteIfDue(cancellationToken);
        if (isWritten && _written.CurrentCount == 0)
            _written.Release();
        return isWritten ? TimeSpan.Zero : _poll;
    }

    // The files after the latest copied backup come first, and in their order, so that the copies never have a gap there.
    private ChainLink? FindNext()
    {
        var links = folder.List();
        uint chain = recorder.Chain;
        long start = links.FindLast(link => link is { IsBackup: true, IsCopied: true } && link.Chain == chain)?.To ?? 0;
        var waiting = links.FindAll(static link => link is { IsBackup: false, IsCopied: false });
        return waiting.Find(link => link.Chain == chain && link.To > start) ?? waiting.FirstOrDefault();
    }

    private async Task CopyAsync(ChainLink link, CancellationToken cancellationToken)
    {
        try
        {
            ChangeReader.Verify(link.Path, cancellationToken);
            await BackupFolder.CopyAsync(link.Path, () => program!.RunAsync(link.Path, cancellationToken));
        }
        // No retry can succeed. Without the file and its marks, the chain has a gap, and so gets a new backup.
        catch (Exception e) when (e is InvalidBackupException || !File.Exists(link.Path))
        {
            ChangeFolder.Delete(link);
            throw;
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write a change file; retrying")]
    private partial void LogChangesNotWritten(Exception e);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot copy a change file: {Cause}")]
    private partial void LogChangesNotCopied(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Beginning a new chain of backups, because the log lacks the rows of the "
        + "next change file. Check the speed of --backup-dir, or raise --log-retention: {Cause}")]
    private partial void LogChangesTrimmed(string cause);
}
