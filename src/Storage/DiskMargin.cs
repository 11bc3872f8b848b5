using System.Runtime.CompilerServices;
using Coordination.Storage.Values;

namespace Coordination.Storage;

/// <summary>Keeps the margin of a data folder's disk free, because a checkpoint and a trim need room to free any.</summary>
/// <remarks>
/// <para>Each append takes its bytes from an allowance, which costs no system call and no lock. When the allowance is used up and a
/// new measurement gives none, the append waits for a cleanup. A disk that the cleanup leaves within the margin
/// <see cref="IsFull"/>.</para>
/// <para>The figures of a file system can be wrong. So a probe, which is a real file, must confirm a shortage before a write is
/// rejected. And a write that fails for lack of space causes a cleanup whatever the figures say, for which the margin file has kept
/// room.</para>
/// </remarks>
internal sealed class DiskMargin(IFolderSpace folder, TimeProvider time)
{
    // Enough for the readers that follow small writes, such as the continuous backup.
    private const long MinHistory = 1 << 20;
    // Appends wait while the rows of log.db are copied, and the copy is in memory.
    private const long MaxCopied = 32 << 20;
    // So much usually fits into the space that the WAL has already.
    private const long MinCopied = 4 << 20;

    private static readonly TimeSpan _poll = TimeSpan.FromMilliseconds(5);
    // Between the cleanups for which no append waits, and after a probe that has failed.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(2);

    private volatile TaskCompletionSource _due = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile StrongBox<DiskSpace> _latest = new();
    private volatile Proof? _proof;
    private volatile Cleanup? _lastCleanup;
    private volatile bool _isFull;
    private volatile bool _hasFailed;
    // Whether a probe has found no room although the file system reports some. A later probe ends that.
    private volatile bool _assumesQuota;
    private volatile bool _isTrimmingAll;
    private int _begunCleanups;
    private long? _failedProbe;
    // Only the thread that appends uses it.
    private long _allowance;
    // The limit of the latest measurement, which also notices other programs' files.
    private long _maxAllowance = long.MaxValue;

    /// <summary>Whether the tree must not grow.</summary>
    public bool IsFull => _isFull;

    /// <summary>Completes when <see cref="CleanUpAsync"/> should be called. That call replaces the task.</summary>
    public Task CleanupDue => _due.Task;

    /// <summary>Whether a cleanup or an append needs the checkpoint now, so that it must not wait for anything.</summary>
    public bool IsUrgent => CleanupDue.IsCompleted || IsCleaning;

    /// <summary>Whether the current trim also needs the rows that are kept for other servers.</summary>
    public bool IsTrimmingAll => _isTrimmingAll;

    /// <summary>The bytes of log from which the checkpoint must not wait, so that appends need not.</summary>
    public long MaxLag => Volatile.Read(ref _maxAllowance);

    /// <inheritdoc cref="MarginRules.FindStepBytes"/>
    public long StepBytes => MarginRules.FindStepBytes(_latest.Value);

    private bool IsCleaning => Volatile.Read(ref _begunCleanups) > (_lastCleanup?.Number ?? 0);

    /// <summary>Measures the disk, and requests a cleanup if the margin is in use or a write has failed.</summary>
    /// <inheritdoc cref="IFolderSpace.Measure" path="/exception"/>
    public DiskSpace Measure()
    {
        var space = Refresh();
        if (_hasFailed || _isFull || (space.IsKnown && space.Available < space.Margin))
            RequestUnlessRecent();
        else if (_proof is null && MarginRules.NeedsMarginFile(space))
            KeepMarginFile();
        return space with { IsFull = _isFull };
    }

    /// <summary>Waits until the disk has room for an append, or a cleanup has done what it can. One thread calls it.</summary>
    /// <param name="bytes">The length of the rows.</param>
    /// <param name="committed">The last row that a cleanup can add to the checkpoint while this append waits.</param>
    /// <param name="timeout">After this time, the append may use the margin.</param>
    /// <param name="cancellationToken">Ends the wait like the timeout.</param>
    public void Admit(long bytes, long committed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        _allowance = Math.Min(_allowance, MaxLag);
        if (_allowance < bytes)
            _allowance = AwaitAllowance(bytes, committed, timeout, cancellationToken);
        _allowance -= bytes;
    }

    /// <summary>Requests a cleanup if a write to the folder has failed for lack of space.</summary>
    public void ReportFailure(Exception failure)
    {
        if (failure is not LogUnavailableException { IsDiskFull: true } && !FileErrors.IsDiskFull(failure))
            return;
        _proof = null;
        _hasFailed = true;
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
        int number = Interlocked.Increment(ref _begunCleanups);
        if (CleanupDue.IsCompleted)
            _due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool hasAdvanced = false;
        try
        {
            ConfirmShortage();
            // The WAL of one file can have taken the room that the other needs.
            if (TryRefresh() is { IsKnown: true } space && space.Available <= space.Margin / 2)
                ReturnUnused();
            hasAdvanced = await cleaner.TryAdvanceCheckpointAsync(cancellationToken);
            await FreeSpaceAsync(cleaner, cancellationToken);
            if (BecomesFull())
                _isFull = !TryProveRoom();
            return hasAdvanced;
        }
        finally
        {
            _isTrimmingAll = false;
            _lastCleanup = new Cleanup(number, hasAdvanced, time.GetTimestamp());
        }
    }

    private long AwaitAllowance(long bytes, long committed, TimeSpan timeout, CancellationToken cancellationToken)
    {
        long began = time.GetTimestamp();
        // A cleanup that is running may not include the last rows.
        int earlier = Volatile.Read(ref _begunCleanups);
        var seen = (folder.CheckpointPosition, _lastCleanup);
        long allowance = MeasureAllowance();
        while (allowance < bytes)
        {
            var (position, cleanup) = seen;
            bool isCleaned = cleanup?.Number > earlier && (position >= committed || !cleanup.HasAdvanced);
            if (isCleaned || time.GetElapsedTime(began) >= timeout || cancellationToken.IsCancellationRequested)
                return Math.Max(bytes, StepBytes);
            if (!IsCleaning && _lastCleanup == cleanup)
                _due.TrySetResult();
            cancellationToken.WaitHandle.WaitOne(_poll);
            if ((folder.CheckpointPosition, _lastCleanup) is var current && current != seen)
            {
                seen = current;
                allowance = MeasureAllowance();
            }
        }
        return allowance;
    }

    private long MeasureAllowance()
    {
        try
        {
            var space = Refresh();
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
        if (!IsCleaning && (_lastCleanup is not { } last || time.GetElapsedTime(last.Ended) >= _retryDelay))
            _due.TrySetResult();
    }

    private void ConfirmShortage()
    {
        if (_hasFailed)
        {
            _hasFailed = false;
            if (!folder.CanStore(MarginRules.RoomForAppend))
                ConfirmFailure();
        }
        bool hasFailedRecently = _failedProbe is { } failed && time.GetElapsedTime(failed) < _retryDelay;
        if (!hasFailedRecently && (_isFull || NeedsSpace()))
            TryProveRoom();
    }

    private void ConfirmFailure()
    {
        _failedProbe = time.GetTimestamp();
        if (TryRefresh() is { IsKnown: false } or { Available: >= MarginRules.RoomForAppend })
            _assumesQuota = true;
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
        ReturnUnused();
        if (!NeedsSpace())
            return;
        _isTrimmingAll = true;
        await cleaner.TrimAsync(MinHistory, cancellationToken);
        ReturnUnused();
        if (!BecomesFull())
            return;
        // A single row can keep a whole value file.
        await cleaner.TrimAsync(maxKept: 0, cancellationToken);
        ReturnUnused();
    }

    private bool BecomesFull() => !_isFull && MarginRules.IsFull(TryRefresh(), wasFull: false);

    private bool NeedsSpace() => MarginRules.IsNearMargin(TryRefresh());

    private void ReturnUnused()
    {
        var space = TryRefresh();
        folder.ReturnUnused(space.IsKnown ? Math.Clamp(space.Available / 2, MinCopied, MaxCopied) : MaxCopied);
    }

    // Far more than the margin, so that the folder can grow for a while before the next probe.
    private bool TryProveRoom()
    {
        long margin = _latest.Value.Margin;
        long bytes = margin + Math.Max(margin, MarginRules.RoomForAppend);
        try
        {
            long files = folder.MeasureFiles();
            if (folder.CanStore(bytes))
            {
                _assumesQuota = false;
                _proof = new Proof(Capacity: files + bytes);
                Refresh();
                return true;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The figures of the file system stay in force.
        }
        _failedProbe = time.GetTimestamp();
        return false;
    }

    // After a failure, the space is unknown, which sets no limit.
    private DiskSpace TryRefresh()
    {
        try
        {
            return Refresh();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    private DiskSpace Refresh()
    {
        var space = folder.Measure();
        if (_assumesQuota)
        {
            space = MarginRules.AssumeQuota(space, folder.MeasureFiles());
        }
        else if (_proof is { } proof)
        {
            long proven = proof.Capacity - folder.MeasureFiles();
            if (proven > space.Available)
                space = space with { Available = proven };
            else
                _proof = null;
        }
        _latest = new StrongBox<DiskSpace>(space);
        Volatile.Write(ref _maxAllowance, Math.Max(MarginRules.FindAllowance(space, lag: 0), MarginRules.FindStepBytes(space)));
        if (_isFull && !MarginRules.IsFull(space, wasFull: true))
            _isFull = false;
        return space;
    }

    /// <param name="Capacity">The bytes of the folder and a probe together, for which the file system reports no room.</param>
    private sealed record Proof(long Capacity);

    private sealed record Cleanup(int Number, bool HasAdvanced, long Ended);
}
