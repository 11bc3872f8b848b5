using Coordination.Server.Background;
using Coordination.Server.Writing;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.Memory;

/// <summary>Checks the memory use of the tree. Above the soft limit it logs a warning; above the hard limit it has writes rejected
/// that make the tree grow, while deletes still succeed.</summary>
/// <remarks>The use is computed from the tree. As the last protection, the memory of the process counts instead if it is far
/// higher. That is what was still in use after the last full collection. The monitor requests a collection when that may change the
/// result, with an increasing interval.</remarks>
internal sealed partial class MemoryMonitor(
    MemoryLimits limits, IProcessMemory memory, MemoryBudget clients, Replica replica, WritePipeline pipeline, TimeProvider time,
    ILogger<MemoryMonitor> logger, BackgroundTasks tasks)
{
    private static readonly TimeSpan _maxAgeAboveLimit = TimeSpan.FromMinutes(1);

    private readonly CollectionBackoff _backoff = new(time);
    private long _lastCollection = -1;
    private long _collectedAt;
    private bool _hasWarned;
    // The largest state since the collections have had their longest interval. The copies of a large deletion are in use until
    // the checkpoint has written it, so one collection after the deletion is not enough.
    private StateSize _largest;
    private long _usedAtRequest;

    public bool IsAboveSoftLimit => _hasWarned;

    /// <summary>The bytes that counted for the limits at the last check.</summary>
    public long Use { get; private set; }

    /// <summary>The computed memory of the state at the last check, without any measurement of the process.</summary>
    public long StateBytes { get; private set; }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (limits.Total > limits.Heap)
            LogLimitsExceedHeap(limits.Total >> 20, limits.Heap >> 20);
        if (limits.Hard <= limits.Base)
            LogLimitAdmitsNoTree(limits.Hard >> 20, limits.Base >> 20);
        // An event for watchers that are behind changes no account.
        replica.RowApplied += _ => clients.Enforce();
        var task = tasks.Get("check of the memory");
        while (!cancellationToken.IsCancellationRequested)
        {
            task.Progressed();
            Check(MeasureState());
            clients.Check(Use);
            await replica.Idle.PauseAsync(DisconnectRules.CheckInterval, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    internal void Check(in StateSize size)
    {
        StateBytes = size.TreeBytes;
        long tree = limits.Base + size.TreeBytes;
        if (limits.IsEmbedded)
        {
            CheckLimits(tree);
            return;
        }
        var measured = memory.Measure();
        var usage = measured with { Used = measured.Used - limits.Slack, Live = measured.Live - limits.Slack };
        _largest = StateSize.Max(_largest, size);
        if (usage.FullCollection != _lastCollection)
        {
            _lastCollection = usage.FullCollection;
            _collectedAt = time.GetTimestamp();
        }
        CheckLimits(Math.Max(tree, usage.Live));
        if (!IsCollectionUseful(usage, size) || !_backoff.TryStart(IsUrgent(usage)))
            return;
        if (_backoff.IsAtMaxInterval)
            _largest = size;
        _usedAtRequest = usage.Used;
        memory.RequestCollection();
    }

    private void CheckLimits(long live)
    {
        Use = live;
        bool hasRoom = live < (pipeline.HasRoomToGrow ? limits.Hard : limits.ThresholdAfter(limits.Hard));
        if (hasRoom != pipeline.HasRoomToGrow)
        {
            if (hasRoom)
                LogBelowHardLimit(live >> 20);
            else
                LogHardLimit(live >> 20, limits.Hard >> 20);
            pipeline.HasRoomToGrow = hasRoom;
            _backoff.Restart();
        }
        bool warns = live >= (_hasWarned ? limits.ThresholdAfter(limits.Soft) : limits.Soft);
        if (warns && !_hasWarned)
            LogSoftLimit(live >> 20, limits.Soft >> 20);
        _hasWarned = warns;
    }

    // Until a limit is known to be exceeded, high memory use is reason enough; afterwards, a smaller state. But memory can
    // also become free while the state stays the same, and a silo that rejects writes may never collect by itself.
    private bool IsCollectionUseful(in MemoryUsage usage, in StateSize size)
    {
        bool hasShrunk = size.IsLessThan(_largest);
        if (!pipeline.HasRoomToGrow)
        {
            return usage.Live >= limits.ThresholdAfter(limits.Hard)
                && (hasShrunk || time.GetElapsedTime(_collectedAt) >= _maxAgeAboveLimit);
        }
        if (usage.Used >= limits.Hard)
            return true;
        return _hasWarned ? hasShrunk && usage.Live > limits.Base + size.TreeBytes : usage.Used >= limits.Soft;
    }

    // The growth is so large that, if it is the tree, the limit would soon be far exceeded.
    private bool IsUrgent(in MemoryUsage usage) =>
        pipeline.HasRoomToGrow && usage.Used >= limits.Hard && usage.Used - _usedAtRequest >= limits.Hard / 20;

    private StateSize MeasureState()
    {
        using (replica.Lock.EnterRead())
        {
            var state = replica.State;
            return new StateSize(state.MemoryBytes, state.Sessions.Count, state.Watches.Count);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Memory use of {Used} MB is above the soft limit of {Limit} MB")]
    private partial void LogSoftLimit(long used, long limit);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Memory use of {Used} MB is above the hard limit of {Limit} MB; rejecting creates and growing sets")]
    private partial void LogHardLimit(long used, long limit);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Memory use fell to {Used} MB; accepting creates and growing sets again")]
    private partial void LogBelowHardLimit(long used);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The limits on memory admit {Total} MB, but the heap has {Heap} MB; lower --memory-hard-limit or "
            + "--connection-memory-limit, or the silo can run out of memory")]
    private partial void LogLimitsExceedHeap(long total, long heap);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The hard limit on memory of {Limit} MB admits no tree, because an empty silo counts as {Empty} MB. Creates "
            + "will fail; set --memory-hard-limit to {Empty} more than the tree's megabytes, or give the silo more memory")]
    private partial void LogLimitAdmitsNoTree(long limit, long empty);
}

/// <summary>The size of the state that a silo keeps for its clients.</summary>
internal readonly record struct StateSize(long TreeBytes, int Sessions, int Watches)
{
    /// <summary>The maximum of each value.</summary>
    public static StateSize Max(in StateSize one, in StateSize other) => new(
        Math.Max(one.TreeBytes, other.TreeBytes), Math.Max(one.Sessions, other.Sessions), Math.Max(one.Watches, other.Watches));

    /// <summary>Whether any value is smaller.</summary>
    public bool IsLessThan(in StateSize before) =>
        TreeBytes < before.TreeBytes || Sessions < before.Sessions || Watches < before.Watches;
}

/// <summary>Limits how often a collection is requested: after a second, then after twice the previous interval, up to a minute. The
/// interval is reset after two minutes without a request.</summary>
internal sealed class CollectionBackoff(TimeProvider time)
{
    private static readonly TimeSpan _minInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxInterval = TimeSpan.FromMinutes(1);

    private TimeSpan _interval = TimeSpan.Zero;
    private long _last;

    public bool IsAtMaxInterval => _interval == _maxInterval;

    /// <param name="isUrgent">Whether to wait only for the minimum interval.</param>
    public bool TryStart(bool isUrgent)
    {
        long now = time.GetTimestamp();
        var passed = time.GetElapsedTime(_last, now);
        if (passed < (isUrgent && _interval > _minInterval ? _minInterval : _interval))
            return false;
        bool isFirst = _interval == TimeSpan.Zero || passed >= 2 * _maxInterval;
        _interval = isFirst ? _minInterval : 2 * _interval < _maxInterval ? 2 * _interval : _maxInterval;
        _last = now;
        return true;
    }

    public void Restart() => _interval = _interval == TimeSpan.Zero ? _interval : _minInterval;
}
