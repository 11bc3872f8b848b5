using Coordination.Server.Writing;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>A summary metric with ZooKeeper's name and unit.</summary>
/// <param name="HasPercentiles">Whether ZooKeeper shows percentiles.</param>
internal sealed record MonitoredSummary(string Name, MeasuredSummary Measured, SummaryUnit Unit, bool HasPercentiles)
{
    private static readonly (string Name, double Share)[] _percentiles =
        [("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("p999", 0.999)];

    /// <summary>The values for <c>mntr</c>, in ZooKeeper's unit and order.</summary>
    public IEnumerable<KeyValuePair<string, object>> Values()
    {
        yield return new($"avg_{Name}", Math.Round(Measured.Average / (int)Unit, 4));
        yield return new($"min_{Name}", InUnit(Measured.Min));
        yield return new($"max_{Name}", InUnit(Measured.Max));
        yield return new($"cnt_{Name}", Measured.Count);
        yield return new($"sum_{Name}", InUnit(Measured.Sum));
        if (!HasPercentiles)
            yield break;
        foreach (var (name, share) in _percentiles)
            yield return new($"{name}_{Name}", InUnit(Measured.Percentile(share)));
    }

    /// <summary>The samples of a Prometheus summary, which unlike <c>mntr</c> include fractions.</summary>
    public IEnumerable<KeyValuePair<string, object>> Samples()
    {
        foreach (var (_, share) in _percentiles)
        {
            string quantile = ServerMonitor.TextOf(share);
            yield return new($"{Name}{{quantile=\"{quantile}\"}}", (double)Measured.Percentile(share) / (int)Unit);
        }
        yield return new($"{Name}_count", Measured.Count);
        yield return new($"{Name}_sum", (double)Measured.Sum / (int)Unit);
    }

    private long InUnit(long measured) => measured / (int)Unit;
}

/// <summary>The unit of measurements; its value is the divisor that converts them to ZooKeeper's unit.</summary>
internal enum SummaryUnit
{
    One = 1,

    /// <summary>ZooKeeper's unit is milliseconds.</summary>
    Microseconds = 1000,
}
