using System.Collections.Concurrent;
using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>What a running client has achieved, for the thread of the test. Times are in milliseconds of the run.</summary>
internal sealed class ClientProgress
{
    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<double> _writesAnsweredAt = [];
    private double _lastServed;
    private double _lastWritten;

    /// <summary>When the client sent the last handshake, ping or request that a silo served.</summary>
    public double LastServed => Volatile.Read(ref _lastServed);

    /// <summary>When the client sent the last write that was acknowledged. Repeated writes do not count.</summary>
    public double LastWritten => Volatile.Read(ref _lastWritten);

    public void Served(double sentAt)
    {
        lock (_gate)
            _lastServed = Math.Max(_lastServed, sentAt);
    }

    public void Completed(Operation write)
    {
        if (write.Response is { IsServiceError: false })
            _writesAnsweredAt.Enqueue(write.CompletedAt);
        lock (_gate)
            _lastWritten = write.IsAcknowledged ? Math.Max(_lastWritten, write.SentAt) : _lastWritten;
    }

    /// <summary>Returns the longest time between two responses to writes that overlaps an interval.</summary>
    public double MaxGap(double from, double to)
    {
        double[] times = [.. _writesAnsweredAt.Order()];
        return times.Zip(times.Skip(1)).Where(gap => gap.First < to && gap.Second > from)
            .Select(static gap => gap.Second - gap.First).DefaultIfEmpty().Max();
    }
}
