using System.Diagnostics;
using Coordination.Server.Writing;

namespace Coordination.ZooKeeperFrontend;

/// <summary>The statistics of all connections, for <c>srvr</c>, <c>stat</c> and <c>mntr</c>.</summary>
internal sealed class ServerStatistics
{
    private readonly Lock _lock = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private int _handshakes;
    private int _throttledConnections;
    private long _received;
    private long _sent;
    private long _bytesReceived;
    // The fields below are guarded by the lock. Times are in ticks of Stopwatch.
    private long _requests;
    private long _totalTicks;
    private long _minTicks = long.MaxValue;
    private long _maxTicks;
    private long _bytesAnswered;
    private int _lastResponse = -1;
    private int _minResponse = -1;
    private int _maxResponse = -1;

    /// <summary>Packets received from clients.</summary>
    public long Received => Volatile.Read(ref _received);

    /// <summary>Packets sent to clients.</summary>
    public long Sent => Volatile.Read(ref _sent);

    /// <summary>Bytes of the requests received.</summary>
    public long BytesReceived => Volatile.Read(ref _bytesReceived);

    /// <summary>Bytes of the responses whose size was measured.</summary>
    public long BytesAnswered => Volatile.Read(ref _bytesAnswered);

    /// <summary>The sizes of the last, the smallest and the largest response, in bytes; -1 before the first one.</summary>
    public (int Last, int Min, int Max) ResponseSizes
    {
        get
        {
            lock (_lock)
                return (_lastResponse, _minResponse, _maxResponse);
        }
    }

    /// <summary>The latencies of reads, in microseconds.</summary>
    public MeasuredSummary ReadTimes { get; } = new();

    /// <summary>The latencies of writes, including rejected ones, in microseconds.</summary>
    public MeasuredSummary WriteTimes { get; } = new();

    /// <summary>How often the silo stopped reading a connection because too many requests or responses were in flight.</summary>
    public Counter Throttles { get; } = new();

    /// <summary>Connect requests, including rejected ones.</summary>
    public Counter ConnectRequests { get; } = new();

    /// <summary>Sessions that were attached to a new connection.</summary>
    public Counter Reattachments { get; } = new();

    /// <summary>Connections that were rejected because of a limit.</summary>
    public Counter RejectedConnections { get; } = new();

    /// <summary>Connections that were closed or lost by the client.</summary>
    public Counter DroppedConnections { get; } = new();

    /// <summary>Connections that were closed because no connect request arrived in time.</summary>
    public Counter SilentConnections { get; } = new();

    public Counter FailedAuthentications { get; } = new();

    public Counter RejectedLargeRequests { get; } = new();

    /// <summary>Failed TLS handshakes.</summary>
    public Counter FailedHandshakes { get; } = new();

    /// <summary>TLS handshakes that were rejected because too many were in progress.</summary>
    public Counter RejectedHandshakes { get; } = new();

    /// <summary>TLS handshakes in progress.</summary>
    public int HandshakesInProgress => Volatile.Read(ref _handshakes);

    /// <summary>Connections that the silo does not read at the moment; see <see cref="Throttles"/>.</summary>
    public int ConnectionsNotRead => Volatile.Read(ref _throttledConnections);

    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_started);

    /// <summary>The latencies of all requests, in milliseconds.</summary>
    public (long Min, double Average, long Max) Latency
    {
        get
        {
            lock (_lock)
            {
                return _requests == 0
                    ? (0, 0, 0)
                    : (Milliseconds(_minTicks), (double)_totalTicks / _requests * 1000 / Stopwatch.Frequency,
                        Milliseconds(_maxTicks));
            }
        }
    }

    public void BeginHandshake() => Interlocked.Increment(ref _handshakes);

    public void EndHandshake() => Interlocked.Decrement(ref _handshakes);

    public void BeginThrottle()
    {
        Throttles.Count();
        Interlocked.Increment(ref _throttledConnections);
    }

    public void EndThrottle() => Interlocked.Decrement(ref _throttledConnections);

    /// <summary>Counts packets.</summary>
    public void Count(int received, int sent)
    {
        if (received > 0)
            Interlocked.Add(ref _received, received);
        if (sent > 0)
            Interlocked.Add(ref _sent, sent);
    }

    /// <summary>Counts the bytes of requests.</summary>
    public void CountReceived(long bytes) => Interlocked.Add(ref _bytesReceived, bytes);

    /// <summary>Measures reads that were read together and are answered now.</summary>
    /// <param name="readAt">When they were read, as a timestamp of <see cref="Stopwatch"/>.</param>
    /// <param name="sizes">The sizes of their responses, as far as they are known.</param>
    /// <returns>Their latency, in ticks of <see cref="Stopwatch"/>.</returns>
    public long MeasureReads(int requests, long readAt, in ResponseSizes sizes) => Measure(requests, readAt, sizes, ReadTimes);

    /// <summary>Measures a write that is answered now.</summary>
    /// <returns>Its latency, in ticks of <see cref="Stopwatch"/>.</returns>
    public long MeasureWrite(long readAt, in ResponseSizes sizes) => Measure(1, readAt, sizes, WriteTimes);

    /// <summary>Resets the statistics; ZooKeeper's <c>srst</c>.</summary>
    public void Reset()
    {
        Volatile.Write(ref _received, 0);
        Volatile.Write(ref _sent, 0);
        Volatile.Write(ref _bytesReceived, 0);
        lock (_lock)
        {
            (_requests, _totalTicks, _minTicks, _maxTicks) = (0, 0, long.MaxValue, 0);
            (_bytesAnswered, _lastResponse, _minResponse, _maxResponse) = (0, -1, -1, -1);
            ReadTimes.Reset();
            WriteTimes.Reset();
        }
        foreach (var counter in (Counter[])[
            ConnectRequests, Reattachments, RejectedConnections, DroppedConnections, SilentConnections, FailedAuthentications,
            FailedHandshakes, RejectedHandshakes, RejectedLargeRequests, Throttles])
        {
            counter.Reset();
        }
    }

    private long Measure(int requests, long readAt, in ResponseSizes sizes, MeasuredSummary times)
    {
        long ticks = Stopwatch.GetTimestamp() - readAt;
        lock (_lock)
        {
            _requests += requests;
            _totalTicks += ticks * requests;
            _minTicks = Math.Min(_minTicks, ticks);
            _maxTicks = Math.Max(_maxTicks, ticks);
            times.Add(ticks * 1_000_000 / Stopwatch.Frequency, requests);
            if (sizes.Total > 0)
            {
                _bytesAnswered += sizes.Total;
                _lastResponse = sizes.Last;
                _minResponse = _minResponse < 0 ? sizes.Min : Math.Min(_minResponse, sizes.Min);
                _maxResponse = Math.Max(_maxResponse, sizes.Max);
            }
        }
        return ticks;
    }

    private static long Milliseconds(long ticks) => ticks * 1000 / Stopwatch.Frequency;
}

/// <summary>A counter that any thread may increment.</summary>
internal sealed class Counter
{
    private long _value;

    public long Value => Volatile.Read(ref _value);

    public void Count() => Interlocked.Increment(ref _value);

    public void Reset() => Volatile.Write(ref _value, 0);
}

/// <summary>The sizes of responses that are measured together, in bytes, without the length of the frame.</summary>
internal struct ResponseSizes()
{
    private const int LengthSize = 4;

    public int Last { get; private set; }

    public int Min { get; private set; } = int.MaxValue;

    public int Max { get; private set; }

    public long Total { get; private set; }

    public void Add(int frameLength)
    {
        Last = frameLength - LengthSize;
        Min = Math.Min(Min, Last);
        Max = Math.Max(Max, Last);
        Total += Last;
    }
}
