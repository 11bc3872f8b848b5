using System.Numerics;

namespace Coordination.Server.Writing;

/// <summary>The statistics of ZooKeeper's summaries: count, sum, minimum, maximum and percentiles.</summary>
/// <remarks>Only one thread may write. A concurrent reader may see values from two moments. Percentiles have an error of up to a
/// quarter.</remarks>
internal sealed class MeasuredSummary
{
    public const int Buckets = BucketsPerPower * 62;

    // Four buckets per power of two, and one for each value below four.
    private const int BucketsPerPower = 4;

    private readonly long[] _buckets = new long[Buckets];
    private long _count;
    private long _sum;
    private long _min = long.MaxValue;
    private long _max;
    private long _resets;

    public long Count => Volatile.Read(ref _count);

    public long Sum => Volatile.Read(ref _sum);

    /// <summary>The minimum; 0 without values.</summary>
    public long Min => Count == 0 ? 0 : Volatile.Read(ref _min);

    /// <summary>The maximum; 0 without values.</summary>
    public long Max => Volatile.Read(ref _max);

    /// <summary>The average; 0 without values.</summary>
    public double Average => Count is > 0 and var count ? (double)Sum / count : 0;

    /// <summary>How often <see cref="Reset"/> was called.</summary>
    public long Resets => Volatile.Read(ref _resets);

    public long CountIn(int bucket) => Volatile.Read(ref _buckets[bucket]);

    /// <summary>The value that a share of the values, from 0 to 1, does not exceed; 0 without values.</summary>
    public long Percentile(double share)
    {
        double needed = Count * share;
        long below = 0;
        for (int bucket = 0; bucket < Buckets; bucket++)
        {
            below += Volatile.Read(ref _buckets[bucket]);
            if (below > 0 && below >= needed)
                return Math.Min(Max, LastOf(bucket));
        }
        return Max;
    }

    /// <summary>Adds a non-negative value a number of times.</summary>
    public void Add(long value, int times = 1)
    {
        _count += times;
        _sum += value * times;
        _min = Math.Min(_min, value);
        _max = Math.Max(_max, value);
        _buckets[BucketOf(value)] += times;
    }

    public void Reset()
    {
        Array.Clear(_buckets);
        (_count, _sum, _min, _max) = (0, 0, long.MaxValue, 0);
        Volatile.Write(ref _resets, _resets + 1);
    }

    private static int BucketOf(long value)
    {
        if (value < BucketsPerPower)
            return (int)value;
        int shift = BitOperations.Log2((ulong)value) - 2;
        return (BucketsPerPower * shift) + (int)(value >> shift);
    }

    /// <summary>The highest value in a bucket.</summary>
    public static long LastOf(int bucket)
    {
        if (bucket < 2 * BucketsPerPower)
            return bucket;
        int shift = (bucket / BucketsPerPower) - 1;
        return (((bucket % BucketsPerPower) + BucketsPerPower + 1L) << shift) - 1;
    }
}
