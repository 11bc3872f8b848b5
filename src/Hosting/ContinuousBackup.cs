using Coordination.Server;
using Coordination.Server.Background;
using Coordination.Server.Backups;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Hosting;

/// <summary>The tasks for change files: one writes them while this silo leads, and one passes them to the program.</summary>
/// <remarks>They are apart from those for backups, so that the hour that a large backup can take delays no change file.</remarks>
internal sealed partial class ContinuousBackup(
    ChangeRecorder recorder, ChangeFolder folder, ChangeOptions options, Replica replica, ClusterView cluster,
    BackgroundTasks tasks, ILogger<ContinuousBackup> logger, BackupProgram? program = null)
{
    private const string CopyTaskName = "backup program for changes";
    // The second one has what other silos have accepted meanwhile, in case that they stop, too.
    private const int LastFiles = 2;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _maxPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _pauseInStop = TimeSpan.FromSeconds(1);
    // Meanwhile, a new leader with the same folder deletes incomplete files, and usually continues the chain.
    private static readonly TimeSpan _pauseAfterLead = TimeSpan.FromSeconds(1);

    private readonly ManualResetEventSlim _wakeWriter = new(), _wakeCopier = new();
    private volatile bool _isRunning, _hasLed;
    // Null until this silo stops.
    private volatile LastFile? _lastFile;
    // The last applied row when another silo had taken the lead; null except in the pause after that.
    private long? _endOfLead;
    // The last applied row when this silo stepped down; null while any silo leads.
    private long? _steppedDownAt;

    public TimeSpan Interval => options.Interval;

    /// <summary>The age of the oldest write that is not copied; null unless this silo leads.</summary>
    public TimeSpan? UncopiedAge => cluster.IsLeader ? recorder.Uncopied.Age : null;

    /// <summary>That age, if it is too high.</summary>
    public TimeSpan? OverdueAge => recorder.IsOverdue ? UncopiedAge : null;

    // A leader that has lost its majority, because the other servers were stopped first, has no successor for its last writes.
    private bool IsResponsible => cluster.IsLeader || _lastFile is not null || (_hasLed && cluster.Leader is null);

    private TimeSpan Pause => _lastFile is not null ? _pauseInStop : Interval < _maxPause ? Interval : _maxPause;

    /// <summary>Runs until it is cancelled.</summary>
    public Task WriteAsync(CancellationToken cancellationToken)
    {
        _isRunning = true;
        return RepeatAsync("backup of changes", WriteNext, _wakeWriter, LogNotWritten, cancellationToken);
    }

    /// <summary>Runs until it is cancelled.</summary>
    public Task CopyAsync(CancellationToken cancellationToken) =>
        RepeatAsync(CopyTaskName, CopyNext, _wakeCopier, e => LogChangesNotCopied(e.Message), cancellationToken);

    /// <summary>Lets the tasks write and copy all applied writes at once, even if this silo then loses its lead.</summary>
    public void BeginStop() => RequestLastFile();

    /// <summary>Waits until the tasks have copied all writes, or until it is cancelled. Logs the writes that are missing.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        for (int i = 0; i < LastFiles; i++)
        {
            if (RequestLastFile() is not { } copying)
                return;
            await copying.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (recorder.Uncopied.FirstZxid is not { } first)
                return;
            if (!copying.IsCompleted)
            {
                LogChangesMissing(first, replica.LastZxid);
                return;
            }
        }
        if (recorder.Uncopied.FirstZxid is { } left)
            LogChangesLeft(left, replica.LastZxid);
    }

    // Returns null if another silo is responsible.
    private Task? RequestLastFile()
    {
        if (!_isRunning || !(IsResponsible || _hasLed))
            return null;
        var file = new LastFile(replica.Tail.Position, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _lastFile = file;
        _wakeWriter.Set();
        _wakeCopier.Set();
        return file.Copied.Task;
    }

    // Each step returns the pause until the next one. They have a thread of their own: the folder can be slow, or hang.
    private Task RepeatAsync(
        string name, Func<CancellationToken, TimeSpan> step, ManualResetEventSlim wake, Action<Exception> log,
        CancellationToken cancellationToken)
    {
        return Task.Factory.StartNew(Repeat, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Repeat()
        {
            var task = tasks.Get(name);
            // A failing folder causes a gap, after which no file is due for a moment. That does not show that the folder works.
            long inDoubtUntil = 0;
            for (var pause = TimeSpan.Zero; ;)
            {
                task.Progressed(pause);
                wake.Wait(pause, cancellationToken);
                wake.Reset();
                try
                {
                    pause = step(cancellationToken);
                    bool hasHandledFile = pause == TimeSpan.Zero;
                    if (hasHandledFile)
                        inDoubtUntil = 0;
                    if (Environment.TickCount64 >= inDoubtUntil)
                        task.Succeeded();
                }
                // Whatever the reason, the silo continues without the file.
                catch (Exception e)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    // Trimmed rows and damaged files are not retried, so each of them is news.
                    if (task.Cause is null || e is LogHistoryChangedException or InvalidBackupException)
                        log(e);
                    if (task.Cause is not null && e is LogHistoryChangedException)
                        inDoubtUntil = Environment.TickCount64 + (long)_maxPause.TotalMilliseconds;
                    task.Failed(e);
                    // The load that has trimmed these rows would trim the next ones during a pause.
                    pause = e is LogHistoryChangedException ? _poll : Pause;
                }
            }
        }
    }

    private TimeSpan WriteNext(CancellationToken cancellationToken)
    {
        var last = _lastFile;
        bool isResponsible = IsResponsible;
        if (_hasLed && !isResponsible)
            return EndLead(cancellationToken);
        _endOfLead = null;
        _hasLed = isResponsible;
        if (!isResponsible || !ClientWrites.AreIn(replica))
        {
            recorder.Suspend();
            last?.Copied.TrySetResult();
            return _poll;
        }
        // A follower with a full disk trims rows that no change file has yet, and would have to begin a new chain if it were
        // elected. So a leader that has stepped down, as with a stalled disk, writes its file before the election ends.
        _steppedDownAt = cluster.Leader is null ? _steppedDownAt ?? replica.Tail.Position : null;
        if (recorder.WriteIfDue(cancellationToken, urgentThrough: last?.Position ?? _steppedDownAt ?? 0))
        {
            _wakeCopier.Set();
            return TimeSpan.Zero;
        }
        if (last is { Copied.Task.IsCompleted: false } && recorder.IsCopiedThrough(last.Position, cancellationToken))
            last.Copied.SetResult();
        return _poll;
    }

    // After a handover or a quick election, the new leader may already have trimmed rows that only this silo can still save. That
    // gets one attempt, because a silo that does not lead must not keep rows from its own trim for long.
    private TimeSpan EndLead(CancellationToken cancellationToken)
    {
        if (_endOfLead is not { } position)
        {
            _endOfLead = replica.Tail.Position;
            return _pauseAfterLead;
        }
        try
        {
            if (recorder.WriteAfterLead(position, cancellationToken))
                _wakeCopier.Set();
            return _poll;
        }
        finally
        {
            _hasLed = false;
        }
    }

    private TimeSpan CopyNext(CancellationToken cancellationToken)
    {
        if (FindNext(until: IsResponsible ? null : folder.OwnUntil) is not { } link)
            return Pause;
        try
        {
            ChangeReader.Verify(link.Path, cancellationToken);
            var task = tasks.Get(CopyTaskName);
            BackupFolder.CopyAsync(link.Path, () => program!.RunAsync(link.Path, task, cancellationToken)).GetAwaiter().GetResult();
        }
        // After a change of the leader, two silos with one folder can take the same file.
        catch (IOException) when (File.Exists(link.Path + BackupFolder.Copied))
        {
            File.Delete(link.Path + BackupFolder.Copying);
        }
        // No retry can succeed. Without the file and its marks, the recorder writes its rows again.
        catch (Exception e) when (e is InvalidBackupException || !File.Exists(link.Path))
        {
            ChangeFolder.Delete(link);
            throw;
        }
        recorder.NoteCopy(cancellationToken);
        return TimeSpan.Zero;
    }

    // The files after the latest copied backup come first, and in their order, so that the copies never have a gap there.
    private ChainLink? FindNext(DateTimeOffset? until)
    {
        var links = folder.List();
        uint chain = recorder.Chain;
        long start = links.FindLast(link => link is { IsBackup: true, IsCopied: true } && link.Chain == chain)?.To ?? 0;
        var waiting = links.FindAll(link => link is { IsBackup: false, IsCopied: false } && !(link.Time > until));
        return waiting.Find(link => link.Chain == chain && link.To > start) ?? waiting.FirstOrDefault();
    }

    private void LogNotWritten(Exception failure)
    {
        if (failure is LogHistoryChangedException)
            LogChangesTrimmed(failure.Message);
        else if (_hasLed)
            LogChangesNotWritten(failure);
        else
            LogLastFileNotWritten(failure);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write a change file; retrying")]
    private partial void LogChangesNotWritten(Exception e);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot write a change file; leaving its writes to the new leader")]
    private partial void LogLastFileNotWritten(Exception e);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot copy a change file: {Cause}")]
    private partial void LogChangesNotCopied(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Beginning a new chain of backups, because the log lacks the rows of the "
        + "next change file. Check the free space and the speed of --backup-dir, or raise --log-retention: {Cause}")]
    private partial void LogChangesTrimmed(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Stopping, although the copies of the backup can lack the writes from zxid "
        + "0x{First:x} to 0x{Last:x}. Keep the data until a silo has copied them, or add them with 'coordination restore --log'")]
    private partial void LogChangesMissing(long first, long last);

    [LoggerMessage(Level = LogLevel.Information, Message = "Leaving the backup of the zxids 0x{First:x} to 0x{Last:x} to the next "
        + "leader: other silos have accepted these writes during the stop")]
    private partial void LogChangesLeft(long first, long last);

    private sealed record LastFile(long Position, TaskCompletionSource Copied);
}
