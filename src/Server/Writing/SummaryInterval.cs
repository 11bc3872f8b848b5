namespace Coordination.Server.Writing;

/// <summary>The values that a <see cref="MeasuredSummary"/> has received between two calls of <see cref="Advance"/>.</summary>
internal sealed class SummaryInterval(MeasuredSummary summary)
{
    private readonly long[] _totals = new long[MeasuredSummary.Buckets];
    private readonly long[] _added = new long[MeasuredSummary.Buckets];
    private long _totalSum;
    private long _resets;

    public long Count { get; private set; }

    /// <summary>NaN without values.</summary>
    public double Average { get; private set; } = double.NaN;

    public void Advance()
    {
        if (summary.Resets != _resets)
        {
            (_resets, _totalSum) = (summary.Resets, 0);
            Array.Clear(_totals);
        }
        long sum = summary.Sum;
        Count = 0;
        for (int bucket = 0; bucket < _totals.Length; bucket++)
        {
            long total = summary.CountIn(bucket);
            Count += _added[bucket] = Math.Max(0, total - _totals[bucket]);
            _totals[bucket] = total;
        }
        Average = Count == 0 ? double.NaN : (double)Math.Max(0, sum - _totalSum) / Count;
        _totalSum = sum;
    }

    /// <summary>The value that a share of the values, from 0 to 1, does not exceed; NaN without values. It can be up to a quarter
    /// too high.</summary>
    public double Percentile(double share)
    {
        long below = 0;
        for (int bucket = 0; bucket < _added.Length; bucket++)
        {
            below += _added[bucket];
            if (below > 0 && below >= Count * share)
                return Math.Min(summary.Max, MeasuredSummary.LastOf(bucket));
        }
        return double.NaN;
    }
}
