using Coordination.Engine.Requests;
using Coordination.Server.Background;
using Coordination.Server.Cluster;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Sweeping;

/// <summary>Removes containers whose last child was deleted, and znodes whose time to live is over.</summary>
/// <remarks>The leader searches its replica for them, in steps that do not block others. The validation of each removal decides
/// whether the znode is still unused, so that two silos that both consider themselves the leader do no harm.</remarks>
internal sealed partial class Sweeper(
    Replica replica, SiloWriter writer, ClusterView cluster, SweepOptions options, TimeProvider time, ILogger<Sweeper> logger,
    BackgroundTasks tasks)
{
    private const int MaxCheckedPerLock = 1024;
    private readonly BackgroundTask _task = tasks.Get("removal of containers and expired znodes");
    private readonly long _maxNeverUsed = (long)options.MaxNeverUsed.TotalMilliseconds;
    // As many as may be removed in a tenth of a second, and at least one.
    private readonly int _batchSize = Math.Clamp(options.MaxPerMinute / 600, 1, 256);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                _task.Progressed(options.Interval);
                await Task.Delay(options.Interval, time, cancellationToken);
                if (!cluster.IsLeader)
                {
                    // The leader repeats what has failed here.
                    _task.Succeeded();
                    continue;
                }
                int removed = await SweepAsync(cancellationToken);
                if (removed > 0)
                    LogRemoved(removed);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    /// <summary>Checks all containers and znodes with a time to live once.</summary>
    /// <returns>How many were removed.</returns>
    public async Task<int> SweepAsync(CancellationToken cancellationToken)
    {
        int removed = 0;
        long failures = _task.Failures;
        var unused = new List<byte[]>();
        int remaining = int.MaxValue;
        do
        {
            unused.Clear();
            remaining = FindUnused(remaining, unused);
            foreach (byte[][] batch in unused.Chunk(_batchSize))
            {
                var pause = TimeSpan.FromMinutes((double)batch.Length / options.MaxPerMinute);
                _task.Progressed(pause);
                removed += await RemoveAsync(batch, cancellationToken);
                await Task.Delay(pause, time, cancellationToken);
            }
        }
        while (remaining > 0);
        if (_task.Failures == failures)
            _task.Succeeded();
        return removed;
    }

    private int FindUnused(int end, List<byte[]> unused)
    {
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            return replica.State.ExpiringZnodes.FindUnused(
                end, MaxCheckedPerLock, time.GetUtcNow().ToUnixTimeMilliseconds(), _maxNeverUsed, unused);
        }
    }

    private async Task<int> RemoveAsync(byte[][] paths, CancellationToken cancellationToken)
    {
        var replies = await Task.WhenAll(paths.Select(
            path => writer.WriteAsync(Caller.Service, new RemoveUnusedOperation(path, _maxNeverUsed), cancellationToken)));
        // A rejected removal means that the znode is in use again or gone. After any other error, the next sweep finds it again.
        if (replies.FirstOrDefault(static reply => IsFailure(reply.Error)) is { } failed)
            _task.Failed($"the write failed with {failed.Error}");
        return replies.Count(static reply => reply.Error == ErrorCode.Ok);
    }

    private static bool IsFailure(ErrorCode error) =>
        error is not (ErrorCode.Ok or ErrorCode.NoNode or ErrorCode.NotEmpty or ErrorCode.BadVersion);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Removed {Count} unused containers and expired znodes")]
    private partial void LogRemoved(int count);
}

/// <summary>How often and how fast unused containers and expired znodes are removed.</summary>
internal sealed record SweepOptions
{
    /// <summary>The time between two sweeps; ZooKeeper's <c>znode.container.checkIntervalMs</c>.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>After how long a container that never had a child is removed, in whole milliseconds; zero for never. ZooKeeper's
    /// <c>znode.container.maxNeverUsedIntervalMs</c>.</summary>
    public TimeSpan MaxNeverUsed { get; init; } = TimeSpan.Zero;

    /// <summary>How many znodes are removed per minute at most; ZooKeeper's <c>znode.container.maxPerMinute</c>.</summary>
    public int MaxPerMinute { get; init; } = 10_000;
}
