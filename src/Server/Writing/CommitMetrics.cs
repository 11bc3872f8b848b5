using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Coordination.Server.Writing;

/// <summary>Measures batch sizes, and how long commits and their application take.</summary>
internal sealed class CommitMetrics
{
    /// <summary>The meter of all instruments of the silo.</summary>
    public const string MeterName = "Coordination";

    private readonly Histogram<double> _flushTime;
    private readonly Histogram<double> _commitTime;
    private readonly Histogram<double> _applyTime;
    private readonly Histogram<int> _batchSize;
    private readonly Histogram<int> _batchBytes;
    private long _slowFlushes;
    private long _appendStarted;

    public CommitMetrics(IMeterFactory meters)
    {
        var meter = meters.Create(MeterName);
        _flushTime = meter.CreateHistogram<double>("fsynctime", "ms", "Time to write rows to the log and flush them");
        _commitTime = meter.CreateHistogram<double>(
            "batch_commit_time", "ms", "Time from taking a batch until it is durable, including waits for other silos and retries");
        _applyTime = meter.CreateHistogram<double>("write_batch_time_in_commit_processor", "ms", "Time to apply a batch");
        _batchSize = meter.CreateHistogram<int>("sync_processor_batch_size", "requests", "Number of requests per batch");
        _batchBytes = meter.CreateHistogram<int>("batch_bytes", "bytes", "Size of a batch in the log");
    }

    /// <summary>How long a flush may take before it is logged as slow; ZooKeeper's <c>fsync.warningthresholdms</c>.</summary>
    public TimeSpan SlowFlushThreshold { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The number of slow flushes.</summary>
    public long SlowFlushes => Volatile.Read(ref _slowFlushes);

    /// <summary>Times to write a row to the log and flush it, in microseconds.</summary>
    public MeasuredSummary FlushTimes { get; } = new();

    /// <summary>Times from the submission of a batch's first request until the batch is appended or forwarded, in
    /// microseconds.</summary>
    public MeasuredSummary QueueTimes { get; } = new();

    /// <summary>For how long an append has been running; zero if none is.</summary>
    public TimeSpan RunningAppend =>
        Volatile.Read(ref _appendStarted) is not 0 and var started ? Stopwatch.GetElapsedTime(started) : TimeSpan.Zero;

    /// <summary>Times to apply a batch, in microseconds.</summary>
    public MeasuredSummary ApplyTimes { get; } = new();

    /// <summary>The number of requests per batch.</summary>
    public MeasuredSummary BatchSizes { get; } = new();

    internal long Now => Stopwatch.GetTimestamp();

    /// <returns>The current timestamp.</returns>
    internal long BeginAppend()
    {
        long now = Now;
        Volatile.Write(ref _appendStarted, now);
        return now;
    }

    internal void EndAppend() => Volatile.Write(ref _appendStarted, 0);

    /// <summary>Records how long a committed batch has waited. Called by the commit thread only.</summary>
    internal void Queued(long submitted, long appendStarted) =>
        QueueTimes.Add(Math.Max(0, (long)Stopwatch.GetElapsedTime(submitted, appendStarted).TotalMicroseconds));

    /// <summary>Records a batch that is durable and applied. Called by the commit thread only.</summary>
    internal void Committed(long started, long appendStarted, long committed, int requests, int bytes)
    {
        var flushTime = Stopwatch.GetElapsedTime(appendStarted, committed);
        var applyTime = Stopwatch.GetElapsedTime(committed);
        _flushTime.Record(flushTime.TotalMilliseconds);
        _commitTime.Record(Stopwatch.GetElapsedTime(started, committed).TotalMilliseconds);
        _applyTime.Record(applyTime.TotalMilliseconds);
        _batchSize.Record(requests);
        _batchBytes.Record(bytes);
        FlushTimes.Add((long)flushTime.TotalMicroseconds);
        ApplyTimes.Add((long)applyTime.TotalMicroseconds);
        BatchSizes.Add(requests);
    }

    /// <summary>Whether a flush took longer than the threshold; if so, counts it.</summary>
    internal bool IsSlow(long appendStarted, long committed)
    {
        if (Stopwatch.GetElapsedTime(appendStarted, committed) <= SlowFlushThreshold)
            return false;
        Volatile.Write(ref _slowFlushes, _slowFlushes + 1);
        return true;
    }
}
