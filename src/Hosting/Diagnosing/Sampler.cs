using Coordination.Hosting.Monitoring;
using Coordination.Server.Sessions;
using Coordination.Server.Writing;
using Coordination.ZooKeeperFrontend;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Computes a <see cref="Sample"/> from the growth of counters that the silo has anyway, so that no request does any work
/// for it.</summary>
internal sealed class Sampler(
    ServerStatistics statistics, CommitMetrics commits, WritePipeline pipeline, ConnectionTable connections, SessionTracker tracker,
    SessionExpiry expiry, TimeProvider time, ModeHealth mode)
{
    private readonly SummaryInterval _reads = new(statistics.ReadTimes);
    private readonly SummaryInterval _writes = new(statistics.WriteTimes);
    private readonly SummaryInterval _queue = new(commits.QueueTimes);
    private readonly SummaryInterval _commits = new(commits.FlushTimes);
    private long _last = time.GetTimestamp();
    private long _received;
    private long _expired;
    private long _elections = mode.Elections ?? 0;

    public Sample Take(long unixTime)
    {
        double seconds = time.GetElapsedTime(_last, _last = time.GetTimestamp()).TotalSeconds;
        foreach (var interval in (SummaryInterval[])[_reads, _writes, _queue, _commits])
            interval.Advance();
        double commit = _commits.Average / 1000;
        var (flushes, flushTime) = mode.TakeFlushes(_commits.Count, commit);
        // A member that has flushed nothing in this interval has committed the rows of the others.
        double flush = Math.Min(commit, flushes == 0 ? 0 : flushTime);
        return new Sample
        {
            Time = unixTime,
            Requests = (float)(Growth(ref _received, statistics.Received) / seconds),
            Commits = (float)(_commits.Count / seconds),
            ReadP50 = (float)(_reads.Percentile(0.5) / 1000),
            ReadP99 = (float)(_reads.Percentile(0.99) / 1000),
            WriteP50 = (float)(_writes.Percentile(0.5) / 1000),
            WriteP99 = (float)(_writes.Percentile(0.99) / 1000),
            WriteQueue = (float)(_queue.Average / 1000),
            WriteFlush = (float)flush,
            WriteReplication = (float)(commit - flush),
            Flushes = (int)flushes,
            FlushTime = (float)flushTime,
            QueueLength = pipeline.RequestsInFlight,
            Connections = connections.Count,
            MemoryBytes = Environment.WorkingSet,
            Sessions = tracker.Count,
            ExpiredSessions = (int)Growth(ref _expired, expiry.Expired),
            Elections = (int)Growth(ref _elections, mode.Elections ?? 0),
        };
    }

    // The word srst resets counters.
    private static long Growth(ref long previous, long current)
    {
        long growth = current < previous ? current : current - previous;
        previous = current;
        return growth;
    }
}
