using Coordination.Storage.Disks;

namespace Coordination.Storage.Margins;

/// <summary>Keeps the margin of a data folder's disk free, because a checkpoint and a trim need room to free any.</summary>
/// <remarks>
/// <para>Each append takes its bytes from an allowance, which costs no system call and no lock. When the allowance is used up and a
/// new measurement gives none, the append waits for a cleanup. A disk that the cleanup leaves within the margin
/// <see cref="IsFull"/>.</para>
/// <para>The figures of a file system can be wrong. So a probe, which is a real file, must confirm them before a write is
/// rejected. And a write that fails for lack of space causes a cleanup whatever the figures say, for which the margin file has kept
/// room.</para>
/// <para>The appender, the disk monitor and the cleanup share one <see cref="MarginState"/>. They use the disk without a lock, and
/// then replace the state with the result of a transition.</para>
/// </remarks>
internal sealed class DiskMargin(IFolderSpace folder, TimeProvider time)
{
    /// <summary>Enough for the readers that follow small writes, such as resumed watches and other members.</summary>
    public const long MinHistory = 1 << 20;

    // Less than a large row. A member that lacks only the last small rows can still get them.
    private const long LastHistory = 4 << 10;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(5);
    // An append that waits must notice room that another program has freed, even if no cleanup runs.
    private static readonly TimeSpan _measurementInterval = TimeSpan.FromMilliseconds(250);
    // Between the cleanups for which no append waits.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(2);
    // The other side of a transfer waits three times as long.
    private static readonly TimeSpan _maxWaitOfTransfer = TimeSpan.FromSeconds(10);

    // Guards the replacement of _state and _due, and is never held during I/O.
    private readonly Lock _lock = new();
    private volatile MarginState _state = new();
    // Invariant: under the lock, it is completed exactly in the phase Due.
    private volatile TaskCompletionSource _due = new(TaskCreationOptions.RunContinuationsAsynchronously);
    // Only the thread that appends uses it.
    private long _allowance;

    /// <summary>Whether the tree must not grow.</summary>
    public bool IsFull => _state.IsFull;

    /// <summary>Completes when <see cref="CleanUpAsync"/> should be called. That call replaces the task.</summary>
    public Task CleanupDue => _due.Task;

    /// <summary>Whether a cleanup or an append needs the checkpoint now, so that it must not wait for anything.</summary>
    public bool IsUrgent => _state.Phase != CleanupPhase.Idle;

    /// <summary>Whether the current trim also needs the rows that are kept for other servers.</summary>
    public bool IsTrimmingAll => _state.Phase == CleanupPhase.TrimmingAll;

    /// <summary>The bytes of log from which the checkpoint must not wait, so that appends need not.</summary>
    public long MaxLag => _state.MaxLag;

    /// <inheritdoc cref="MarginRules.FindStepBytes"/>
    public long StepBytes => MarginRules.FindStepBytes(_state.Space);

    /// <summary>Measures the disk, and requests a cleanup if the margin is in use or a write has failed.</summary>
    /// <inheritdoc cref="IFolderSpace.Measure" path="/exception"/>
    public DiskSpace Measure()
    {
        var state = Refresh();
        if (MarginRules.NeedsCleanup(state))
            RequestUnlessRecent();
        else if (state.Evidence is not SpaceEvidence.Proof && MarginRules.NeedsMarginFile(state.Space))
            KeepMarginFile();
        // The rules treat a lack of inodes like a quota, whose assumed sizes would mislead the operator.
        var space = state.Space.LacksInodes ? folder.Measure() with { LacksInodes = true } : state.Space;
        return space with { IsFull = state.IsFull };
    }

    /// <summary>Waits until the disk has room for an append, or a cleanup has done what it can. One thread calls it.</summary>
    /// <param name="bytes">The length of the rows.</param>
    /// <param name="committed">The last row that a cleanup can add to the checkpoint while this append waits.</param>
    /// <param name="timeout">After this time, the append may use the margin.</param>
    /// <param name="cancellationToken">Ends the wait like the timeout.</param>
    /// <param name="whileWaiting">Called every few milliseconds of the wait, on this thread.</param>
    public void Admit(
        long bytes, long committed, TimeSpan timeout, CancellationToken cancellationToken, Action? whileWaiting = null)
    {
        _allowance = Math.Min(_allowance, MaxLag);
        if (_allowance < bytes)
            _allowance = AwaitAllowance(bytes, committed, timeout, whileWaiting, cancellationToken);
        _allowance -= bytes;
    }

    /// <summary>Checks that further bytes of a transfer leave the margin free. It waits for a cleanup if that can help.</summary>
    /// <exception cref="IOException">They do not, or the disk cannot be examined.</exception>
    public void AdmitTransfer(long bytes, CancellationToken cancellationToken)
    {
        var state = Refresh();
        if (!MarginRules.HasRoomForTransfer(state, bytes) && folder.DeleteMarginFile())
            state = Refresh();
        if (!MarginRules.HasRoomForTransfer(state, bytes) && MarginRules.CanMakeRoomForTransfer(state.Space, bytes))
        {
            AwaitCleanupForTransfer(bytes, cancellationToken);
            state = Refresh();
        }
        if (!MarginRules.HasRoomForTransfer(state, bytes))
        {
            throw new IOException($"the volume of this server's data folder has {state.Space.Available >> 20} MB free, but needs "
                + $"{(bytes >> 20) + 1} MB beside its margin of {state.Space.Margin >> 20} MB: enlarge it, or delete other files");
        }
    }

    /// <summary>Limits a trim of rows that the retention would keep to what <see cref="MarginRules.ChooseTrim"/> allows.</summary>
    /// <param name="firstKept">The first row that the caller would keep.</param>
    /// <param name="firstUnsaved">The first row that a change file still needs.</param>
    /// <returns>The first row to keep; 0 for all rows.</returns>
    public long LimitTrim(long firstKept, long firstUnsaved = long.MaxValue)
    {
        firstKept = Math.Min(firstKept, folder.CheckpointPosition);
        firstUnsaved = Math.Min(firstUnsaved, firstKept);
        long saved = folder.MeasureTrim(0, firstUnsaved);
        long unsaved = folder.MeasureTrim(firstUnsaved, firstKept);
        return MarginRules.ChooseTrim(_state, saved, unsaved) switch
        {
            TrimScope.All => firstKept,
            TrimScope.Saved => firstUnsaved,
            _ => 0,
        };
    }

    /// <summary>Requests a cleanup if a write to the folder has failed for lack of space.</summary>
    public void ReportFailure(Exception failure)
    {
        if (!FullVolume.IsCauseOf(failure))
            return;
        Change(MarginRules.AfterFailedWrite);
        RequestUnlessRecent();
    }

    /// <summary>Called after each transaction of the checkpoint. Small steps must not add up in its WAL.</summary>
    public void CheckpointAdvanced()
    {
        if (StepBytes < MarginRules.MaxStepBytes)
            folder.CopyCheckpointWal();
    }

    /// <summary>Advances the checkpoint, and frees as much as the margin needs. The history goes last.</summary>
    /// <returns>Whether the checkpoint has advanced as far as it could.</returns>
    public async Task<bool> CleanUpAsync(ILogCleaner cleaner, CancellationToken cancellationToken)
    {
        Change(MarginRules.BeforeCleanup);
        bool hasAdvanced = false;
        try
        {
            ConfirmShortage();
            // Spare segments can have taken the room that the checkpoint needs.
            if (TryRefresh() is { IsKnown: true } space && space.Available <= space.Margin / 2)
                folder.ReturnUnused();
            hasAdvanced = await cleaner.TryAdvanceCheckpointAsync(cancellationToken);
            await FreeSpaceAsync(cleaner, cancellationToken);
            if (BecomesFull() && !TryProveRoom())
                Change(MarginRules.AfterFutileCleanup);
            return hasAdvanced;
        }
        finally
        {
            long now = time.GetTimestamp();
            Change(state => MarginRules.AfterCleanup(state, hasAdvanced, now));
        }
    }

    private MarginState Change(Func<MarginState, MarginState> transition)
    {
        lock (_lock)
        {
            var next = transition(_state);
            _state = next;
            if (next.Phase == CleanupPhase.Due)
                _due.TrySetResult();
            else if (_due.Task.IsCompleted)
                _due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return next;
        }
    }

    private long AwaitAllowance(
        long bytes, long committed, TimeSpan timeout, Action? whileWaiting, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        // A cleanup that is running may not include the last rows.
        int earlier = _state.BegunCleanups;
        var seen = (folder.CheckpointPosition, _state.LastCleanup);
        long measured = began;
        long allowance = MeasureAllowance();
        while (allowance < bytes)
        {
            var (position, cleanup) = seen;
            bool isCleaned = cleanup?.Number > earlier && (position >= committed || !cleanup.HasAdvanced);
            if (isCleaned || time.GetElapsedTime(began) >= timeout || cancellationToken.IsCancellationRequested)
                return Math.Max(bytes, StepBytes);
            whileWaiting?.Invoke();
            Change(state => MarginRules.AfterRequest(state, cleanup));
            cancellationToken.WaitHandle.WaitOne(_poll);
            var current = (folder.CheckpointPosition, _state.LastCleanup);
            if (current != seen || time.GetElapsedTime(measured) >= _measurementInterval)
            {
                (seen, measured) = (current, time.GetTimestamp());
                allowance = MeasureAllowance();
            }
        }
        return allowance;
    }

    private void AwaitCleanupForTransfer(long bytes, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        // A cleanup that is running may have passed the steps that free the room.
        int earlier = _state.BegunCleanups;
        while (_state.LastCleanup is var last && !(last?.Number > earlier) && time.GetElapsedTime(began) < _maxWaitOfTransfer)
        {
            Change(state => MarginRules.WhileTransferWaits(state, bytes, last));
            if (cancellationToken.WaitHandle.WaitOne(_poll))
                break;
        }
        Change(MarginRules.AfterTransferWaited);
    }

    private long MeasureAllowance()
    {
        try
        {
            var space = Refresh().Space;
            // The lag is a part of the log, so a large disk needs no count of it.
            long allowance = MarginRules.FindAllowance(space, lag: space.LogFile + MarginRules.MaxStepBytes);
            return allowance > 4 * MarginRules.MaxStepBytes ? allowance : MarginRules.FindAllowance(space, folder.MeasureLag());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The append itself shows whether the folder works.
            return long.MaxValue;
        }
    }

    private void RequestUnlessRecent()
    {
        var last = _state.LastCleanup;
        if (!IsRecent(last?.Ended, _retryDelay))
            Change(state => MarginRules.AfterRequest(state, last));
    }

    private bool IsRecent(long? timestamp, TimeSpan delay) => timestamp is { } then && time.GetElapsedTime(then) < delay;

    private void ConfirmShortage()
    {
        if (_state.HasFailedWrite)
        {
            Change(MarginRules.BeforeExaminingFailure);
            if (!MarginRules.NeedsProbeOfFailure(_state, TryRefresh()) || !folder.CanStore(MarginRules.RoomForAppend))
                ConfirmFailure();
        }
        if (!IsRecent(_state.FailedProbe, MarginRules.FindProbeDelay(_state)) && (IsFull || MarginRules.IsNearMargin(TryRefresh())))
            TryProveRoom();
    }

    private void ConfirmFailure()
    {
        long now = time.GetTimestamp();
        var space = TryRefresh();
        Change(state => MarginRules.AfterConfirmedFailure(state, space, now));
        // Appends must wait from here on, or they would take the room of the file.
        TryRefresh();
        folder.DeleteMarginFile();
    }

    private void KeepMarginFile()
    {
        try
        {
            folder.KeepMarginFile();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The silo works without the file.
            ReportFailure(failure);
        }
    }

    private async Task FreeSpaceAsync(ILogCleaner cleaner, CancellationToken cancellationToken)
    {
        await cleaner.TrimAsync(long.MaxValue, cancellationToken);
        if (!NeedsSpace())
            return;
        folder.ReturnUnused();
        if (!NeedsSpace())
            return;
        Change(MarginRules.BeforeTrimmingAll);
        await cleaner.TrimAsync(MinHistory, cancellationToken);
        folder.ReturnUnused();
        if (!BecomesFull())
            return;
        // A single row can keep a whole segment.
        await cleaner.TrimAsync(LastHistory, cancellationToken);
        folder.ReturnUnused();
    }

    private bool BecomesFull() => !IsFull && MarginRules.IsFull(TryRefresh(), wasFull: false);

    private bool NeedsSpace() => MarginRules.NeedsSpace(TryRefresh(), _state.Wanted);

    // Far more than the margin, so that the folder can grow for a while before the next probe.
    private bool TryProveRoom()
    {
        if (!MarginRules.NeedsProbe(_state))
            return false;
        long margin = _state.Space.Margin;
        long bytes = margin + Math.Max(margin, MarginRules.RoomForAppend);
        try
        {
            long files = folder.MeasureFiles();
            if (folder.CanStore(bytes))
            {
                Change(state => MarginRules.AfterSuccessfulProbe(state, capacity: files + bytes));
                Refresh();
                return true;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The figures of the file system stay in force.
        }
        long now = time.GetTimestamp();
        Change(state => MarginRules.AfterFailedProbe(state, now));
        return false;
    }

    // After a failure, the space is unknown, which sets no limit.
    private DiskSpace TryRefresh()
    {
        try
        {
            return Refresh().Space;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    // If the evidence changes meanwhile, the measurement has no effect, and the caller gets the previous one. The thread that has
    // changed the evidence measures again, or has requested a cleanup that does.
    private MarginState Refresh()
    {
        var evidence = _state.Evidence;
        var reported = folder.Measure();
        long files = evidence == SpaceEvidence.Reported ? 0 : folder.MeasureFiles();
        return Change(state => MarginRules.AfterMeasurement(state, new SpaceMeasurement(evidence, reported, files)));
    }
}
