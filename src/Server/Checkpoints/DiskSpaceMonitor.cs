using System.Runtime.CompilerServices;
using Coordination.Server.Background;
using Coordination.Storage;
using Coordination.Storage.Disks;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Checkpoints;

/// <summary>Measures the disk of the data folder regularly, so that the diagnosis and the checkpoint never wait for it.</summary>
/// <param name="measure">Returns null if the data is not in a folder.</param>
internal sealed partial class DiskSpaceMonitor(
    Func<DiskSpace?> measure, BackgroundTasks tasks, IdleDetector idle, TimeProvider time, ILogger<DiskSpaceMonitor> logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _reporting = new();
    private readonly BackgroundTask _task = tasks.Get("measurement of the disk");
    private volatile StrongBox<DiskSpace?> _latest = new();
    private bool _isReported;
    private bool _wasFull;

    /// <summary>The latest measurement; null if there is none.</summary>
    public DiskSpace? Latest => _latest.Value;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        do
        {
            _task.Progressed(_interval);
            Refresh();
            await idle.PauseAsync(_interval, time, cancellationToken);
        }
        while (Latest is not null || _task.Cause is not null);
        _task.Idle();
        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellationToken);
    }

    /// <summary>Measures now. It is thread-safe.</summary>
    public void Refresh()
    {
        try
        {
            _latest = new StrongBox<DiskSpace?>(measure());
            _task.Succeeded();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _task.Failed(failure);
        }
        lock (_reporting)
        {
            if (Latest is { } space)
                Report(space);
        }
    }

    private void Report(in DiskSpace space)
    {
        if (space.IsFull && !_wasFull && space.LacksInodes)
            LogNoInodes();
        else if (space.IsFull && !_wasFull)
            LogFull(space.Available >> 20, space.Margin >> 20);
        if (!space.IsFull && _wasFull)
            LogRoom();
        _wasFull = space.IsFull;
        if (space.IsLow && !_isReported)
            LogLow(space.Available >> 20, space.Size >> 20);
        // With a margin, so that a disk at the limit is not reported at each measurement.
        _isReported = space.IsLow || (_isReported && space.Available < 1.25 * space.WarningThreshold);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Low disk space: {Available} of {Size} MB are free for the data folder")]
    private partial void LogLow(long available, long size);

    [LoggerMessage(Level = LogLevel.Error, Message = "Full disk: {Available} MB are free, and the silo needs {Margin} MB to clean "
        + "up; rejecting creates and growing sets, unless another server leads")]
    private partial void LogFull(long available, long margin);

    [LoggerMessage(Level = LogLevel.Error, Message = "Full disk: the volume of the data folder has no free inodes; rejecting "
        + "creates and growing sets, unless another server leads")]
    private partial void LogNoInodes();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The disk has room again; accepting creates and growing sets")]
    private partial void LogRoom();
}
