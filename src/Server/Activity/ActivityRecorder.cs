using System.Net;
using System.Runtime.InteropServices;
using Coordination.Engine.Requests;
using Coordination.Server.Memory;

namespace Coordination.Server.Activity;

/// <summary>Keeps a random sample of the requests of the last minute, in bounded memory.</summary>
/// <remarks>
/// <para>The costs of a connection's requests form a line, on which points lie at random with a mean distance, the gap. A request
/// that contains a point is a sample. So requests are chosen independently, and a periodic client cannot evade that.</para>
/// <para>Each interval begins with a gap of 0, which samples everything. When it is full, the gap doubles, and the samples are
/// thinned out as if it had applied to them. The sums of the samples, each divided by its probability, are unbiased.</para>
/// </remarks>
internal sealed class ActivityRecorder
{
    public const int Intervals = 12;
    public const int SamplesPerInterval = 1024;

    private const int IntervalSeconds = 5;

    private readonly Lock _lock = new();
    private readonly Replica _replica;
    private readonly MemoryBudget _budget;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly Interval?[] _intervals = new Interval[Intervals];

    public ActivityRecorder(Replica replica, MemoryBudget budget, TimeProvider time)
    {
        _replica = replica;
        _budget = budget;
        _time = time;
        _started = time.GetTimestamp();
        budget.Checking += DropExpired;
    }

    /// <summary>Several threads use it at once.</summary>
    public Random Random { get; init; } = Random.Shared;

    private double Seconds => _time.GetElapsedTime(_started).TotalSeconds;

    /// <summary>Returns the present gap, and the cost that passes before the next sample. Takes no lock.</summary>
    public (double Gap, long Distance) Draw()
    {
        long number = NumberAt(Seconds);
        double gap = _intervals[number % Intervals] is { } interval && interval.Number == number ? interval.Gap : 0;
        return (gap, gap == 0 ? 0 : (long)(-gap * Math.Log(1 - Random.NextDouble())));
    }

    /// <summary>Decides on one request, for callers that keep no distance between requests.</summary>
    public bool IsSample(in Usage usage, out double gap)
    {
        (gap, long distance) = Draw();
        return distance < usage.Cost;
    }

    /// <summary>Adds a request that was chosen with a gap.</summary>
    public void Add(Caller caller, EndPoint? remote, SampledPath znode, in Usage usage, double gap)
    {
        var (kept, bytes) = SampledCaller.Of(caller);
        var sample = new ActivitySample(kept, remote, znode, usage, _replica.LastZxid, ProbabilityOf(usage, gap), bytes);
        lock (_lock)
        {
            long number = NumberAt(Seconds);
            ref var interval = ref _intervals[number % Intervals];
            if (interval?.Number != number)
            {
                DropThrough(number - Intervals);
                interval = new Interval(number);
            }
            while (interval.Samples.Count == SamplesPerInterval)
                ThinOut(interval);
            _budget.AddOverhead(bytes);
            interval.Samples.Add(sample);
        }
    }

    /// <summary>Returns the samples, oldest first, and the time that they cover.</summary>
    public (List<ActivitySample> Samples, double Seconds) Read()
    {
        double now = Seconds;
        long first = Math.Max(0, NumberAt(now) - Intervals + 1);
        var samples = new List<ActivitySample>();
        for (long number = first; number < first + Intervals; number++)
        {
            lock (_lock)
            {
                if (_intervals[number % Intervals] is { } interval && interval.Number == number)
                    samples.AddRange(interval.Samples);
            }
        }
        return (samples, Math.Max(1, now - (first * IntervalSeconds)));
    }

    private static long NumberAt(double seconds) => (long)(seconds / IntervalSeconds);

    private static double ProbabilityOf(in Usage usage, double gap) => gap == 0 ? 1 : 1 - Math.Exp(-usage.Cost / gap);

    private void DropExpired()
    {
        lock (_lock)
            DropThrough(NumberAt(Seconds) - Intervals);
    }

    private void DropThrough(long number)
    {
        foreach (ref var interval in _intervals.AsSpan())
        {
            if (interval is null || interval.Number > number)
                continue;
            _budget.AddOverhead(-interval.Samples.Sum(static sample => sample.CountedBytes));
            interval = null;
        }
    }

    private void ThinOut(Interval interval)
    {
        double gap = interval.Gap = Math.Max(Usage.MinCost, 2 * interval.Gap);
        var samples = CollectionsMarshal.AsSpan(interval.Samples);
        int kept = 0;
        foreach (var sample in samples)
        {
            double probability = Math.Min(sample.Probability, ProbabilityOf(sample.Usage, gap));
            if (Random.NextDouble() * sample.Probability < probability)
                samples[kept++] = sample with { Probability = probability };
            else
                _budget.AddOverhead(-sample.CountedBytes);
        }
        interval.Samples.RemoveRange(kept, samples.Length - kept);
    }

    private sealed class Interval(long number)
    {
        private double _gap;

        public long Number => number;

        public List<ActivitySample> Samples { get; } = [];

        /// <summary>Written under the lock, and read without it.</summary>
        public double Gap
        {
            get => Volatile.Read(ref _gap);
            set => Volatile.Write(ref _gap, value);
        }
    }
}
